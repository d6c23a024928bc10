package registry

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/device"
)

// Alone reports whether all cores are in this process, for ever.
func (reg *Registry) Alone() bool { return reg.group.Owners == nil }

// Owns reports whether the core of a partition is to run in this process.
func (reg *Registry) Owns(p int32) bool {
	return reg.Alone() || reg.group.Owners.Here(p)
}

// AskOwner sends a message of a type that the codec knows to the process that has the core
// of a partition, and returns its answer.
func (reg *Registry) AskOwner(ctx context.Context, p int32, m any) (any, error) {
	if reg.Alone() {
		return nil, fmt.Errorf("the devices in partition %d are unavailable, because the partition is not running on this node and there are no other nodes; try again later%.0w", p, device.ErrUnavailable)
	}
	return reg.group.Owners.Ask(ctx, p, m)
}
