package devices

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// sendStep queues a job's message for a device and ends the device's row. One record makes both
// changes, so a repeated record finds the row ended and queues nothing. If the queue rejects the
// message, the device has failed. sendStep reports whether the row has changed.
func (d *Core) sendStep(r *partition.Record, j *device.Job, row *device.JobRow) (bool, error) {
	if row.Status != device.JobScheduled || j.Type != device.JobMessage {
		return false, nil
	}
	reply, err := d.changeQueue(device.KindCommand, r)
	switch {
	case err != nil:
		return false, err
	case reply.Err != nil:
		row.End(device.JobFailed, failureOf(reply.Err), r.Arrival.Time())
	default:
		row.End(device.JobCompleted, nil, r.Arrival.Time())
	}
	return true, nil
}
