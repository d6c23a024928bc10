package actors

import (
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// reconcileLoop makes routing and the running pipelines those of the settings: after each
// change, and every few seconds, since a topic that was missing may have come.
func (n *Node) reconcileLoop(ctx context.Context) error {
	var u upgrade
	for {
		version := n.settings.Version()
		n.reconcile(ctx)
		n.reconciled.reach(version)
		if err := n.followUpgrade(ctx, &u); err != nil && ctx.Err() == nil {
			n.logger.Warn("cannot check whether all nodes are upgraded; new features stay off, and the node tries again in a few seconds", "err", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-n.settings.Changed:
		case <-pause.NextTick(3 * time.Second):
		}
	}
}

func (n *Node) reconcile(ctx context.Context) {
	n.reconciling.Lock()
	defer n.reconciling.Unlock()
	n.followLatest()
	if err := n.Router.Reconcile(ctx); err != nil && ctx.Err() == nil {
		n.logger.Warn("cannot apply the hub's routing configuration; route changes may not be in effect on this node, which tries again in a few seconds", "err", err)
	}
	n.group.SetUrgency(n.actionFlows().urgency)
	if err := n.Runner.Reconcile(ctx); err != nil && ctx.Err() == nil {
		n.logger.Warn("cannot apply the hub's pipeline definitions; pipeline changes may not be in effect on this node, which tries again in a few seconds", "err", err)
	}
}

// awaitSettings returns when cores that start would have the routing and the pipelines of a
// version of the settings, or of a later one.
func (n *Node) awaitSettings(ctx context.Context, version uint64) error {
	if err := n.settings.AwaitVersion(ctx, version); err != nil {
		return err
	}
	version = n.settings.Version()
	return n.reconciled.await(ctx, version)
}

// reconciled is up to which version of the settings the node has done what they say.
type reconciled struct {
	mu      sync.Mutex // guards the following
	version uint64
	moved   chan struct{} // closed and renewed when version grows
}

func (r *reconciled) reach(version uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.version = version
	close(r.moved)
	r.moved = make(chan struct{})
}

func (r *reconciled) await(ctx context.Context, version uint64) error {
	return pause.Until(ctx, func() (ok bool, changed <-chan struct{}) {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.version >= version, r.moved
	})
}
