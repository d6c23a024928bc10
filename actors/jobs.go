package actors

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
)

// CreateJob schedules a job as [fleet.JobRunner.CreateJob] does. It rejects a message job while a
// node may run an earlier build, which would drop the job's message, take the job for a method job,
// and show it to Azure's clients. A job with an MQTT topic also needs [Node.TopicsReady].
func (n *Node) CreateJob(ctx context.Context, j device.Job, a device.Audit) (device.JobView, error) {
	if j.Group != "" {
		if err := n.IdentityReady("a job for a group of devices"); err != nil {
			return device.JobView{}, err
		}
	}
	if j.UsesTopic() {
		if err := n.TopicsReady(); err != nil {
			return device.JobView{}, err
		}
	}
	if j.Type != device.JobMessage {
		return n.JobRunner.CreateJob(ctx, j, a)
	}
	if n.owners != nil {
		if old := n.fleetView().below(levelUpdates); len(old) > 0 {
			return device.JobView{}, fmt.Errorf("a job that sends messages to devices cannot be created while nodes run an earlier build; upgrade or stop these nodes: %s%.0w", strings.Join(old, ", "), device.ErrArgument)
		}
	}
	if !n.UpdatesReady() {
		return device.JobView{}, fmt.Errorf("a job that sends messages to devices cannot be created until all nodes are upgraded; this node's log output names the nodes to upgrade%.0w", device.ErrArgument)
	}
	return n.JobRunner.CreateJob(ctx, j, a)
}
