package actors

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/outages"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// listenEvery is how often a single node looks for a sign of life.
const listenEvery = time.Second

// openOutages creates the node's watch over the hub's outages. No core of the node may have committed yet.
func (n *Node) openOutages(ctx context.Context) error {
	o := outages.Options{
		Settings: n.settings, Gap: outages.LeastGap, Now: func() time.Time { return n.clocks().Stamp }, Logger: n.logger,
		Wanted: n.hasUserActors,
	}
	if n.owners == nil && n.options.Heartbeat > 0 {
		o.Gap += 2 * n.options.CommitEvery // the heartbeat of a resting core can wait for so long
	}
	if !n.hasUserActors() { // nobody has waited for messages, so the start need not read the log
		n.outages = outages.NewWatch(o, o.Now())
		return nil
	}
	last, err := n.lastCheckpoint(ctx)
	if err != nil {
		return fmt.Errorf("cannot find out when the hub last ran: %w", err)
	}
	n.outages = outages.NewWatch(o, last)
	if n.owners == nil {
		n.outages.Deaf() // even the shortest restart can lose a message
	}
	return nil
}

// hasUserActors reports whether any pipeline has an actor.
func (n *Node) hasUserActors() bool {
	all, _, _ := n.settings.Pipelines() // no pipeline runs if one cannot be read
	return slices.ContainsFunc(all, func(d pipeline.Definition) bool { return len(d.Actors.Map()) > 0 })
}

// lastCheckpoint returns the time of the newest checkpoint of any core, or the present time if there is none.
func (n *Node) lastCheckpoint(ctx context.Context) (time.Time, error) {
	ranges, err := n.log.Offsets(ctx, n.topics.Checkpoints)
	if err != nil {
		return time.Time{}, err
	}
	times, err := fanout.Collect(ctx, n.options.Partitions, func(ctx context.Context, p int32) (time.Time, error) {
		r, err := n.log.LastMatch(ctx, n.topics.Checkpoints, p, ranges[p].Start, ranges[p].Stable, func(*eventlog.Record) bool { return true })
		if r == nil {
			return time.Time{}, err
		}
		return r.Timestamp, nil
	})
	if err != nil {
		return time.Time{}, err
	}
	if last := slices.MaxFunc(times, time.Time.Compare); !last.IsZero() {
		return last, nil
	}
	return n.clocks().Stamp, nil
}

// listen gives the watch the signs of life of a single node, until ctx ends. In a cluster, the signs come
// from [owners.committed].
func (n *Node) listen(ctx context.Context) error {
	// Devices cannot sign in before their partition has recovered.
	recovering := func(s host.Status) bool {
		return s.Kind == host.KindDevices && (s.State == "starting" || s.State == "recovering")
	}
	for slices.ContainsFunc(n.group.Statuses(), recovering) {
		if !pause.For(ctx, listenEvery/10) {
			return nil
		}
	}
	for running := true; running; running = pause.Tick(ctx, listenEvery) {
		switch {
		case n.options.Heartbeat > 0:
			n.outages.Alive(n.group.LastCommit())
		case n.options.Trouble != nil && n.options.Trouble() != nil:
			n.outages.Deaf()
		default:
			n.outages.Alive(n.clocks().Stamp)
		}
	}
	return nil
}
