package pipelines

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// lane holds the pipelines of one run while they are behind their core. One mechanism serves three
// uses:
//
//   - A backfill is a lane that begins at an old offset.
//   - A suspended pipeline is a lane that has stopped. Resuming it lets the lane go on.
//   - An edit stops the old run in a lane until the switch time is known. The new run is a backfill
//     of its open windows, and a [Duty] tells each run which rows to write.
//
// # Steps
//
//  1. The pipelines run in a second Core, which shares the effects of the first. The host feeds it
//     the records and journal entries that the first core has had (see [Feed]).
//  2. Each checkpoint has the lane's position, with the clocks and rewind points of its pipelines.
//  3. When the lane has had all that the core has had, its pipelines move into the core.
//
// The state of a lane is saved only for a snapshot. After a restart, the lane starts at its snapshot or
// its rewind point, and keeps its output suppressed until it is back at its position. The core does not
// wait for that replay.
//
// # Example
//
// The core is at offset 900. A lane is at 500, and its open windows depend on the records from 420
// on. The node dies, and its store is lost. In the next term, the lane
//
//	applies 420 to 499   with output suppressed
//	applies 500 to 899   with output, while the core goes on to 950
//	applies 900 to 949   and joins
//
// # Invariants
//
//   - The output of a run is in the log if and only if its input lies below the run's position.
//   - A run's state follows from the records and the journal, whether it got them in a lane or in
//     the core. So a recovery need not know when a pipeline was behind.
//   - A lane never reads the clocks, so it is never idle, and it never passes its core.
//
// Why not rewind the whole core and suppress the output of the other pipelines: they would stand
// still for as long as the backfill takes.
type lane struct {
	main, core *Core
	def        Definition
	feed       *Feed // nil: the lane has stopped

	// What a checkpoint says. The core is behind position while it is suppressed.
	position int64
	clocks   []Clock
	reached  windows.Tick
	stale    bool // the core was not built from these clocks

	stopped
	began         int64 // first offset that the core had to read
	hasReferences bool  // the core has the reference data of its position
}

// stopped says why a lane does not run.
type stopped struct {
	held    bool
	cause   string // of a suspension
	halted  bool   // the suspension lasts until the duty's Resumes differs from resumes
	resumes uint64
}

// Lane is what a checkpoint holds of a pipeline that is or was in a lane.
type Lane struct {
	Used bool
	Born int64 // the core's position when the pipeline was created

	Behind   bool
	Position int64
	Reached  windows.Tick // no row is later than this
	Held     bool
	Halted   bool
	Resumes  uint64
}

// main returns the core that saves the state of this core's pipelines.
func (c *Core) main() *Core {
	if c.lane != nil {
		return c.lane.main
	}
	return c
}

// newLane returns a lane that starts a definition at an offset.
func (c *Core) newLane(d Definition, from int64) (*lane, error) {
	pipes, err := c.newPipelines(d, from)
	if err != nil {
		return nil, err
	}
	unset := windows.Clocks{Arrival: windows.Unset, Newest: windows.Unset, Watermark: windows.Unset}
	if c.looks() {
		unset.Guard = c.guard.next // the switch journals this look
	}
	l := &lane{main: c, def: d, position: min(from, c.position), reached: windows.Unset}
	for _, p := range pipes {
		first := unset
		if p.guidance().Chained {
			first.Guard = windows.ChainGuard()
		}
		l.clocks = append(l.clocks, Clock{ID: p.id, From: from, Clocks: first, Rewind: l.position, RewindAt: first, Lane: Lane{Used: true, Born: c.position}})
	}
	return l, l.open()
}

// open gives the lane a core that is at the snapshots or the rewind points of its clocks.
func (l *lane) open() error { return l.openAt(l.clocks) }

// reset gives a stopped lane a core without state. The lane loads its snapshots only when it starts.
func (l *lane) reset() error {
	clocks := slices.Clone(l.clocks)
	for i := range clocks {
		clocks[i].Snapshot = Snapshot{}
	}
	err := l.openAt(clocks)
	l.stale = true
	return err
}

// start gives the lane a feed, unless it has one. A stopped lane only returns to its position.
func (l *lane) start() error {
	if l.feed != nil {
		return nil
	}
	l.feed = &Feed{l}
	if l.stale {
		return l.open()
	}
	return nil
}

// clockOf returns the lane's entry of the newest checkpoint for one of its pipelines.
func (l *lane) clockOf(p *pipeline) *Clock {
	return &l.clocks[slices.IndexFunc(l.clocks, func(at Clock) bool { return at.ID == p.id })]
}

func (l *lane) openAt(clocks []Clock) error {
	if err := l.release(); err != nil {
		return err
	}
	c := l.newCore(l.position)
	c.Recover(Recovery{MayLose: true}) // the feed reports deleted input
	from, err := c.Rebuild([]Definition{l.def}, l.main.version, clocks, l.position)
	if err != nil {
		return err
	}
	c.Suppress(true)
	l.core, l.began, l.stale, l.hasReferences = c, from, false, false
	c.Schedule(from)
	return nil
}

func (l *lane) newCore(position int64) *Core {
	c := New(l.main.o, position)
	c.lane, c.duties, c.version, c.twins.enrichedFrom = l, l.main.duties, l.main.version, l.main.twins.enrichedFrom
	c.pieces = l.main.pieces
	return c
}

// release gives back what the lane's state holds outside of it.
func (l *lane) release() error {
	if l.core == nil {
		return nil
	}
	var errs []error
	for _, p := range l.core.pipes {
		errs = append(errs, p.release())
	}
	if table := l.core.twins.table; table != nil {
		errs = append(errs, table.Reset(nil, 0))
	}
	return errors.Join(errs...)
}

// startReferences gives the lane's core the versions of its reference data that hold before an
// offset. It meets the later ones in the journal.
func (l *lane) startReferences(from int64) error {
	kept := ReferenceHistory{}
	for key, r := range l.main.references.byKey {
		if pipeline, _ := spec.SplitReferenceKey(key); pipeline == l.def.Name {
			kept[key] = r.versions
		}
	}
	l.hasReferences = true
	return l.core.StartReferences(kept, nil, from)
}

// park moves pipelines of the core into a new lane at the core's position. They keep their state. The
// store keeps what it has of them, so that their next Save can go on from there.
func (c *Core) park(d Definition, pipes []*pipeline) (*lane, error) {
	l := &lane{main: c, def: d, position: c.position, began: c.position, reached: windows.Unset}
	l.core = l.newCore(c.position)
	l.core.stamp, l.core.guard.now = c.stamp, c.guard.now
	l.core.letters, l.core.divided = c.letters, c.divided
	for _, p := range pipes {
		p.core, p.laned = l.core, true
	}
	c.pipes = slices.DeleteFunc(slices.Clone(c.pipes), func(p *pipeline) bool { return p.core != c })
	l.core.pipes = pipes
	l.core.rescan()
	return l, l.startReferences(c.position + 1)
}

// halt suspends the run of a pipeline until a user resumes it. It must be called at the end of a
// step whose uncommitted output for that run was taken back: of the record at position, or of a tick there.
// The state of the run is discarded, because it is half-way through the step. before returns the
// clocks that a pipeline had before the step.
func (c *Core) halt(p *pipeline, position int64, cause string, before func(*pipeline) windows.Clocks) error {
	if err := c.part(); err != nil {
		return err
	}
	l, pipes := c.lane, c.pipesOf(RunOf(&p.def))
	if l == nil {
		var err error
		if l, err = c.park(p.def, pipes); err != nil {
			return err
		}
		c.lanes = append(c.lanes, l)
		c.rescan()
	}
	if !l.core.suppressed {
		l.position, l.clocks = position, nil
		for _, o := range pipes {
			l.reached = max(l.reached, o.reached())
			l.clocks = append(l.clocks, Clock{
				ID: o.id, From: o.from, Clocks: before(o), Rewind: o.rewound.offset, RewindAt: o.rewound.clocks, Lane: Lane{Used: true, Born: o.born},
				Written: o.written(), KeysUntil: o.keysUntil, Snapshot: o.snapshots.current, Loss: o.loss,
			})
		}
	}
	for i := range l.clocks {
		at := &l.clocks[i]
		at.Skips = pipes[slices.IndexFunc(pipes, func(o *pipeline) bool { return o.id == at.ID })].skips
	}
	l.feed, l.stopped = nil, stopped{cause: cause, halted: true, resumes: l.duty().Resumes}
	c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: l.main.position, Kind: partition.EntrySuspend, Payload: []byte(p.id)})
	return l.reset()
}

// reached returns a time that no row of the pipeline is later than.
func (p *pipeline) reached() windows.Tick {
	w := p.timeline.Watermark(nil)
	if w != windows.Unset && p.timeMode() == windows.ByEventPerKey {
		w += p.def.OutOfOrder // the newest time of a key that the timeline has forgotten
	}
	if p.tally.committed > 0 {
		w = max(w, p.tally.reached)
	}
	newest := p.timeline.Newest()
	if p.limitsLeads() && !p.chained() && p.direct != nil && p.horizon == nil {
		// A record from a fast clock waits in its window, and must not delay an edit.
		newest = min(newest, p.timeline.Watermark(nil)+p.def.OutOfOrder)
	}
	return max(w, newest)
}

func (l *lane) duty() Duty { return l.main.dutyOf(&l.def) }

// appendClocks appends the lane's entries of a checkpoint.
func (l *lane) appendClocks(clocks []Clock) []Clock {
	if !l.core.suppressed {
		l.position = l.core.Position()
		l.clocks, _ = l.core.AppendClocks(l.clocks[:0])
		for _, p := range l.core.pipes {
			l.reached = max(l.reached, p.reached())
		}
	}
	for _, at := range l.clocks {
		at.Suspended, at.Reason = l.cause != "", l.cause
		at.Lane = Lane{
			Used: true, Born: at.Lane.Born, Behind: true, Position: l.position, Reached: l.reached,
			Held: l.held, Halted: l.halted, Resumes: l.resumes,
		}
		clocks = append(clocks, at)
	}
	return clocks
}

// load takes the lane's position and clocks from a checkpoint. ids are those of its pipelines.
func (l *lane) load(checkpoint []Clock, ids []string) {
	l.clocks, l.stale = nil, true
	for _, at := range checkpoint {
		if !slices.Contains(ids, at.ID) {
			continue
		}
		if l.duty().Suspension != "" {
			at = l.parkedEntry(at)
		}
		if !at.Lane.Behind {
			continue
		}

		l.position, l.reached = at.Lane.Position, at.Lane.Reached
		l.stopped = stopped{at.Lane.Held, at.Reason, at.Lane.Halted, at.Lane.Resumes}
		at.Suspended, at.Reason, at.Cause, at.Lane = false, "", Cause{}, Lane{Used: true, Born: at.Lane.Born}
		l.clocks = append(l.clocks, at)
	}
}

// restoreLane adds a stopped lane for a definition if the checkpoint says that it is behind, or if
// its duty has a suspension.
func (c *Core) restoreLane(d Definition, pipes []*pipeline, checkpoint []Clock) error {
	l := &lane{main: c, def: d}
	if l.load(checkpoint, idsOf(pipes)); len(l.clocks) == 0 {
		return nil
	}
	c.lanes = append(c.lanes, l)
	return l.reset()
}

func idsOf(pipes []*pipeline) []string {
	ids := make([]string, len(pipes))
	for i, p := range pipes {
		ids[i] = p.id
	}
	return ids
}

// tell sends what the lane's pipelines owe the shuffle topic at a commit.
func (l *lane) tell() {
	if l.feed == nil || l.core.suppressed {
		return
	}
	l.core.effects = l.main.effects
	for _, p := range l.core.pipes {
		p.tell()
	}
}

// Behind is where a pipeline stands that is behind its core.
type Behind struct {
	Began, Position int64  // the first and the next offset that it reads
	Suspended       string // why it is suspended; "": it is not
}

// Behind returns the pipelines that are in lanes, by name. Of two runs, it has the one further back.
func (c *Core) Behind() map[string]Behind {
	if len(c.lanes) == 0 {
		return nil
	}
	byName := map[string]Behind{}
	for _, l := range c.lanes {
		b, found := byName[l.def.Name]
		at := l.core.position
		if l.feed == nil && l.core.suppressed {
			at = l.position
		}
		if !found || at < b.Position {
			b.Began, b.Position = l.began, at
		}
		if l.cause != "" {
			b.Suspended = l.cause
		}
		byName[l.def.Name] = b
	}
	return byName
}

// reportedElsewhere reports whether the dead letter of a record that the core cannot read is left to
// the main core or to a lane.
func (c *Core) reportedElsewhere(offset int64) bool {
	reports := func(p *pipeline) bool { return p.reads(offset) && (p.duty == nil || p.duty.reports(offset)) }
	l := c.lane
	if l == nil { // the old run of an edit may be here, while the new run is still in its lane
		return len(c.lanes) > 0 && !slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return reports(p) && c.concerns(p.format) })
	}
	duty := l.duty()
	return !duty.reports(offset) || slices.ContainsFunc(l.main.pipes, func(p *pipeline) bool {
		return reports(p) && p.def.Name != l.def.Name && formatKeyOf(&p.def) == formatKeyOf(&l.def)
	})
}
