package actors

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/device"
)

// findRescuer implements host.SnapshotOptions.Rescue. Placement knows nothing about stores, so
// a partition can pass from the only node with its state to a node that has never had that state.
func (n *Node) findRescuer(ctx context.Context, h *host.Host, inputStart int64) (node string, err error) {
	if n.peers == nil {
		return "", nil
	}
	for _, m := range n.peers.View().Members {
		if m.Process == n.life {
			continue
		}
		takes, askErr := n.askToRescue(ctx, m.Process, h, inputStart)
		if takes {
			return m.Node, nil
		}
		err = errors.Join(err, askErr)
	}
	return "", err
}

// askToRescue reports whether a process has the state of a core, and has agreed to take its partition.
func (n *Node) askToRescue(ctx context.Context, process string, h *host.Host, inputStart int64) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, clusterWithin)
	defer cancel()
	has, err := n.holdingsOf(ctx, process, []int32{h.Book()})
	if err != nil {
		return false, err
	}
	switch core := has.core(h.Name); {
	case core == nil || core.State == "starting":
		return false, fmt.Errorf("%s is still starting", process)
	case !core.Warm && core.Saved < inputStart:
		return false, nil
	}
	_, err = n.askProcess(ctx, process, h.Book(), 0, &rescuePartition{})
	return err == nil, err
}

// rescue takes a partition at the request of its owner.
func (o *owners) rescue(p int32) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.leaving[p] || !o.table.Invited(p) {
		return fmt.Errorf("this node cannot take over partition %d now%.0w", p, device.ErrBusy)
	}
	return nil
}
