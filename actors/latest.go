package actors

import (
	"context"

	"github.com/gemello/gemello/device"
)

// SetLatestValues turns the hub's latest values on or off. Each partition switches at a journaled
// position soon afterwards, and discards the values that it has.
func (n *Node) SetLatestValues(ctx context.Context, on bool, by device.Audit) error {
	if err := n.settings.SetLatestValues(ctx, on, by); err != nil {
		return err
	}
	n.followLatest()
	return nil
}

// followLatest makes the devices cores follow the setting of latest values.
func (n *Node) followLatest() {
	if n.options.NoLatestValues {
		return
	}
	period, err := n.settings.LatestPeriod()
	if err != nil {
		n.logger.Warn("cannot tell whether to keep the latest values of devices; the partitions continue as before", "err", err)
		return
	}
	n.Registry.FollowLatestPeriod(period)
}
