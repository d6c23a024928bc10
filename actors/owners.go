package actors

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/placement"
	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

const (
	// placementTick is how often the rules of placement are looked at.
	placementTick = 100 * time.Millisecond
	// moveWithin is how long a message waits for the owner of a partition that is moving.
	moveWithin = 5 * time.Second
	// maxReleases is how many partitions this process gives up at a time when it is asked.
	maxReleases = 2
)

// owners tells which process has each partition, and has this one take and leave them. It
// joins the rules of package placement with the log, the members and the cores.
//
//   - Every process follows the checkpoints of all devices cores. So all agree on the owner
//     of a partition as soon as its first checkpoint is committed.
//   - Every process publishes among the checkpoints whom it reaches, and steps aside when it
//     is on the losing side of a cut.
//   - The rules are looked at every placementTick, and when an owner releases a partition.
//     What they say is done on goroutines of its own: a core can take seconds to end.
//
// It implements host.Owners.
type owners struct {
	node  *Node
	peers Peers
	start time.Time
	work  *errgroup.Group
	free  chan struct{} // holds one token when a partition was released

	// stepping is held while the rules are followed, so that no partition is taken after stopping is set.
	stepping sync.Mutex
	stopping bool

	// What followCut last saw; only the goroutine that looks at the rules uses them.
	wasAside, hadNoLog bool

	mu      sync.Mutex // guards the following; nothing is called while it is held
	table   *placement.Table
	members []peers.Member
	reached []int64              // how far the checkpoints were read, by partition
	seen    map[string]time.Time // when the newest checkpoint of a core was, by its name
	changed chan struct{}        // closed and renewed when any of the above changes
	leaving map[int32]bool       // partitions whose cores are ending
	twice   time.Duration        // since when an older process has this one's node name; 0: none has
}

func newOwners(n *Node, p Peers) *owners {
	o := &owners{
		node: n, peers: p, start: n.now(), free: make(chan struct{}, 1), reached: make([]int64, n.options.Partitions),
		seen: map[string]time.Time{}, changed: make(chan struct{}), leaving: map[int32]bool{},
	}
	self := placement.Member{Process: n.life, Node: n.options.Node, Weight: n.options.Weight, Zone: n.options.Zone}
	o.table = placement.NewTable(self, n.options.Partitions, n.options.Standbys, 0)
	return o
}

// since returns the time on the clock that the rules go by, which is never set.
func (o *owners) since() time.Duration { return o.node.now().Sub(o.start) }

// change lets f change what mu guards, and wakes who waits for that.
func (o *owners) change(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
	close(o.changed)
	o.changed = make(chan struct{})
}

// run follows checkpoints and members until ctx ends.
func (o *owners) run(ctx context.Context) error {
	from, err := o.newest(ctx)
	switch {
	case ctx.Err() != nil:
		return nil // the node was stopped before it knew
	case err != nil:
		return err
	}
	o.work, ctx = errgroup.WithContext(ctx)
	defer o.peers.Subscribe(o.setMembers)()
	o.work.Go(func() error {
		return o.node.log.FollowCommits(ctx, o.node.topics.Checkpoints, from, o.committed, func(p int32, next int64) {
			o.change(func() {
				o.reached[p] = next
				o.table.Answered(o.since())
			})
		})
	})
	o.work.Go(func() error { return o.publishReports(ctx) })
	// A log that is away can hold a probe up for many seconds, and the rules must not wait for it.
	o.work.Go(func() error {
		for pause.For(ctx, placementTick) {
			o.probe(ctx)
		}
		return nil
	})
	if o.node.options.Standbys > 0 {
		o.work.Go(func() error { return o.followJournal(ctx) })
	}
	o.work.Go(func() error {
		tick := time.NewTicker(placementTick)
		defer tick.Stop()
		for {
			o.step()
			o.followCut()
			select {
			case <-o.free:
				continue
			case <-tick.C:
			case <-ctx.Done():
				return nil
			}
			o.node.devices.EndGatherings(o.processesWithSessions())
			if err := o.checkName(); err != nil {
				return err
			}
		}
	})
	return o.work.Wait()
}

// followJournal passes what cores journal to their copies.
func (o *owners) followJournal(ctx context.Context) error {
	from, err := o.node.log.Stable(ctx, o.node.topics.Journal)
	if ctx.Err() != nil {
		return nil // the node was stopped right after its start
	}
	if err != nil {
		return err
	}
	return o.node.log.FollowCommits(ctx, o.node.topics.Journal, from, func(r *eventlog.Record) {
		if err := o.node.group.Journaled(string(r.Key), r.Value); err != nil {
			o.node.logger.Error("cannot decode a record of the journal topic (the hub's recovery log), so this node skips the record; check that all nodes run the same version", "core", string(r.Key), "offset", r.Offset, "err", err)
		}
	}, nil)
}

// newest reads the owners as they are, and returns from where to follow the checkpoints.
func (o *owners) newest(ctx context.Context) (from map[int32]int64, err error) {
	ends, err := fanout.Collect(ctx, o.node.options.Partitions, func(ctx context.Context, p int32) (int64, error) {
		core := o.node.CoreName(p)
		r, next, found, err := o.node.log.LastCommitted(ctx, o.node.topics.Checkpoints, p, []byte(core))
		if err != nil {
			return 0, fmt.Errorf("cannot determine which node owns partition %d: %w", p, err)
		}
		if found {
			c, err := recovery.DecodeCheckpoint(r.Value)
			if err != nil {
				return 0, fmt.Errorf("cannot decode the checkpoint of partition %s at offset %d: %w", core, r.Offset, err)
			}
			o.change(func() { o.table.Committed(p, commitOf(c, r.Offset), 0) })
		}
		o.change(func() { o.reached[p] = next })
		return next, nil
	})
	from = map[int32]int64{}
	for p, next := range ends {
		from[int32(p)] = next
	}
	return from, err
}

func commitOf(c *recovery.Checkpoint, offset int64) placement.Commit {
	return placement.Commit{Process: c.Node, Node: placement.NodeOf(c.Node), Offset: offset, Released: c.Released}
}

// committed takes a checkpoint of any core.
func (o *owners) committed(r *eventlog.Record) {
	core, p := string(r.Key), r.Partition
	if core == recovery.ReportKey(o.node.options.Hub) {
		o.reported(r)
		return
	}
	c, err := recovery.DecodeCheckpoint(r.Value)
	if err != nil {
		o.node.logger.Error("cannot decode a checkpoint, so the owner of its partition is unknown to this node; check that all nodes run the same version", "core", core, "offset", r.Offset, "err", err)
		return
	}
	c.Zones = string(eventlog.HeaderValue(r, recovery.ZonesHeader)) // a standby copy must follow its owner to other rules

	o.mu.Lock()
	o.seen[core] = o.node.now()
	o.mu.Unlock()
	o.node.group.Committed(core, c)
	o.node.outages.Alive(r.Timestamp)
	if core != o.node.CoreName(p) {
		return
	}
	var moved, lost bool
	o.change(func() { moved, lost = o.table.Committed(p, commitOf(c, r.Offset), o.since()) })
	if c.Released {
		select {
		case o.free <- struct{}{}:
		default:
		}
	}
	if lost {
		o.node.logger.Warn("another node has taken over a partition; this node stops processing that partition's devices and pipelines", "partition", p, "process", c.Node)
		o.leave(p)
	}
	if moved {
		o.node.logger.Debug("a partition has a new owner", "partition", p, "process", c.Node)
		o.node.PartitionMoved(p, c.Offset)
		o.node.AnnounceSessions(p)
	}
}

func (o *owners) setMembers(v peers.View) {
	list := make([]placement.Member, len(v.Members))
	for i, m := range v.Members {
		list[i] = placement.Member{
			Process: m.Process, Node: m.Node, Zone: m.Zone, Weight: m.Weight, Leaving: m.Leaving, Full: m.Full, NoLog: m.NoLog,
		}
	}
	var gone bool
	o.change(func() {
		gone = slices.ContainsFunc(o.members, func(old peers.Member) bool {
			return !slices.ContainsFunc(v.Members, func(m peers.Member) bool { return m.Process == old.Process })
		})
		o.members = v.Members
		o.table.SetMembers(list, o.since())
	})
	if gone {
		o.node.ProcessGone()
	}
}

// probe asks the log for an answer when it has said nothing for a while.
func (o *owners) probe(ctx context.Context) {
	o.mu.Lock()
	silent := o.table.Silent(o.since())
	o.mu.Unlock()
	if !silent {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := o.node.log.Stable(ctx, o.node.topics.Checkpoints); err == nil {
		o.change(func() { o.table.Answered(o.since()) })
	}
}
