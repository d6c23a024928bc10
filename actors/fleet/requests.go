package fleet

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
)

// Requests are the types of the requests that this package sends.
func Requests() []registry.RequestType {
	return []registry.RequestType{
		registry.RequestOf[getJob]("fleet.job"),
		registry.RequestOf[getJobs]("fleet.jobs"),
		registry.RequestOf[getJobPart]("fleet.job-part"),
		registry.RequestOf[getConfigurations]("fleet.configurations"),
		registry.RequestOf[getCampaign]("fleet.campaign"),
		registry.RequestOf[getCampaigns]("fleet.campaigns"),
		registry.RequestOf[getCampaignPart]("fleet.campaign-part"),
		registry.RequestOf[getCampaignRows]("fleet.campaign-rows"),
		registry.RequestOf[getOffer]("fleet.offer"),
		registry.RequestOf[tallyJob]("fleet.job-tally"),
		registry.RequestOf[tallyCampaign]("fleet.campaign-tally"),
	}
}

// getJob reads a job, nil when there is none.
type getJob struct{ ID string }

func (q getJob) Serve(c *devices.Core) (*device.Job, error) { return c.Job(q.ID) }

type getJobs struct {
	After string
	Limit int
}

func (q getJobs) Serve(c *devices.Core) ([]device.Job, error) { return c.Jobs(q.After, q.Limit) }

// getJobPart reads what a partition knows of a job.
type getJobPart struct{ ID string }

func (q getJobPart) Serve(c *devices.Core) (device.JobPart, error) { return c.JobPart(q.ID) }

// getConfigurations reads what a partition knows of the configurations.
type getConfigurations struct{}

func (getConfigurations) Serve(c *devices.Core) (devices.ConfigurationState, error) {
	return c.Configurations()
}
