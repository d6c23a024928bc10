package actors

import (
	"context"

	"github.com/gemello/gemello/device"
)

// CreateJob schedules a job as [fleet.JobRunner.CreateJob] does. A job with an MQTT topic needs [Node.TopicsReady].
func (n *Node) CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error) {
	if j.UsesTopic() {
		if err := n.TopicsReady(); err != nil {
			return device.JobView{}, err
		}
	}
	return n.JobRunner.CreateJob(ctx, j, a)
}
