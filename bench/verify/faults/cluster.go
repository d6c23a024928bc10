package faults

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The faults of nodes that have a hub together.
const (
	Route   Fault = "route"   // what one node asks of another arrives twice
	Cut     Fault = "cut"     // nodes report that they reach all they ever reached, so none steps aside
	Standby Fault = "standby" // who takes over a core loses the first results, as if its copy had been ahead of the owner's commits
)

// neverCut is the way to the other nodes that admits no broken link.
type neverCut struct {
	actors.Peers
	ever []string // only the goroutine that publishes reports uses it
}

func (n *neverCut) Linked() []string {
	n.ever = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.ever, n.Peers.Linked()))))
	return n.ever
}

// repeating is the way to the other nodes that repeats each request.
type repeating struct{ actors.Peers }

func (r repeating) Request(ctx context.Context, process string, m peers.Message) ([]byte, error) {
	if b, err := r.Peers.Request(ctx, process, m); err != nil {
		return b, err
	}
	return r.Peers.Request(ctx, process, m)
}

// forgetful leaves the results out of the first commit of its term that has some.
type forgetful struct {
	host.Producer
	forgot atomic.Bool
}

func (f *forgetful) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return f.Producer.CommitParts(ctx, func() []eventlog.Row {
		if f.forgot.Load() {
			return next()
		}
		for {
			part := next()
			books := firstBook(part)
			if books == 0 || len(part) == 0 {
				return part
			}
			if part = part[books:]; len(part) > 0 {
				f.forgot.Store(true)
				return part
			}
		}
	})
}
