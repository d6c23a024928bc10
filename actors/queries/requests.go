package queries

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
)

// Requests are the types of the requests that this package sends.
func Requests() []registry.RequestType {
	return []registry.RequestType{
		registry.RequestOf[getJobIDs]("queries.job-ids"),
		registry.RequestOf[getIndexes]("queries.indexes"),
		registry.RequestOf[findRows]("queries.rows"),
		registry.RequestOf[findRanked]("queries.ranked-rows"),
		registry.RequestOf[sumUp]("queries.groups"),
		registry.RequestOf[findEntries]("queries.entries"),
		registry.RequestOf[countEntries]("queries.statistics"),
	}
}

// getJobIDs lists jobs that have rows in a partition.
type getJobIDs struct {
	After string
	Limit int
}

func (q getJobIDs) Serve(c *devices.Core) ([]string, error) { return c.JobIDs(q.After, q.Limit) }

type getIndexes struct{}

func (getIndexes) Serve(c *devices.Core) ([]devices.IndexState, error) { return c.Indexes(), nil }
