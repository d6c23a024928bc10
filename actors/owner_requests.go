package actors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// Here implements host.Owners.
func (o *owners) Here(p int32) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Taken(p) && !o.leaving[p]
}

// Seen implements host.Owners.
func (o *owners) Seen(core string) (ago time.Duration, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at, ok := o.seen[core]
	return o.node.now().Sub(at), ok
}

// Confirm implements host.Owners.
func (o *owners) Confirm(ctx context.Context, p int32) bool {
	ctx, cancel := context.WithTimeout(ctx, moveWithin)
	defer cancel()
	offsets, err := o.node.log.PartitionOffsets(ctx, o.node.topics.Checkpoints, p)
	if err != nil {
		return false
	}
	ok := false
	err = o.await(ctx, func() bool {
		ok = o.table.Taken(p)
		return !ok || o.reached[p] >= offsets.High
	})
	return ok && err == nil
}

// await returns when the condition holds, which is called with the lock held, or with the
// error of ctx.
func (o *owners) await(ctx context.Context, condition func() bool) error {
	return pause.Until(ctx, func() (ok bool, changed <-chan struct{}) {
		o.mu.Lock()
		defer o.mu.Unlock()
		return condition(), o.changed
	})
}

// ownerNow returns who has a partition, "" while nobody has.
func (o *owners) ownerNow(p int32) (process string, claim int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Owner(p)
}

// owner waits for a partition's owner. The error says which partition is moving.
func (o *owners) owner(ctx context.Context, p int32) (process string, claim int64, err error) {
	within, cancel := context.WithTimeout(ctx, moveWithin)
	defer cancel()
	err = o.await(within, func() bool {
		process, claim = o.table.Owner(p)
		if o.table.Taken(p) && !o.leaving[p] {
			process = o.node.life
		}
		return process == o.node.life && o.table.Taken(p) || process != o.node.life && o.table.Live(process)
	})
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("the request needs data in partition %d, which is moving to another node: %w", p, device.ErrUnavailable)
	}
	return process, claim, err
}

// Ask implements host.Owners. It follows a partition that has moved once.
func (o *owners) Ask(ctx context.Context, p int32, m any) (any, error) {
	for again := true; ; again = false {
		process, claim, err := o.owner(ctx, p)
		if err != nil {
			return nil, err
		}
		var answer any
		if process == o.node.life {
			answer, err = o.node.answer(ctx, p, m)
		} else {
			answer, err = o.node.askProcess(ctx, process, p, claim, m)
		}
		if !again || !errors.Is(err, errNotOwner) && !errors.Is(err, peers.ErrUnreachable) {
			if err != nil && !errors.Is(err, device.ErrBusy) && ctx.Err() == nil {
				err = fmt.Errorf("the request needs data in partition %d, but forwarding the request to node %s failed: %w: %w", p, process, device.ErrUnavailable, err)
			}
			return answer, err
		}
		within, cancel := context.WithTimeout(ctx, moveWithin)
		err = o.await(within, func() bool {
			now, _ := o.table.Owner(p)
			return now != process || o.table.Taken(p)
		})
		cancel()
		if err != nil {
			return nil, fmt.Errorf("the request needs data in partition %d, but forwarding the request to node %s failed: %w", p, process, device.ErrUnavailable)
		}
	}
}

var _ host.Owners = (*owners)(nil)
