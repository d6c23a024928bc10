package pipelines

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// pipeline is one segment of a query on one partition: a timeline, and the nodes that it drives.
//
// # A record's way through
//
//  1. revise emits the rows that late records have changed, if the arrival clock crosses
//     a multiple of 500 ms with this record.
//  2. The timeline gives the record its time, and moves the watermark.
//  3. WHERE decides whether it counts, and add puts it into its group's row. A leaf without a
//     window writes a row instead, or feeds it to an operator (see reader).
//  4. fire advances the stages to the watermark, which closes windows (see node).
//
// DEDUPLICATE BY comes before all of these steps: see dedup.
//
// A record that gets no further than 1 or 2 still ends with 4: its arrival has moved
// the clock.
//
// Windows close after the record is added, so that a late one that is let through is
// in the final row of a window that it closes itself. The other way round that row
// would have to be revised at once.
type pipeline struct {
	// What a record needs of a pipeline that shares its timeline comes first and lies
	// together: of a thousand none is in the processor's cache.

	shared *shared // with whom it has the timeline, nil: nobody
	place  int     // among them
	core   *Core
	calls  *calls // nil: the definition has no user functions
	reader

	// Most pipelines have one stage. These arrays then back stages and scheduled, so that a record
	// does not miss the cache for each list.
	oneStage     [1]stage.Stage
	oneScheduled [1]stage.Scheduled

	timeline  *windows.Timeline
	nodes     []*node           // each after the nodes that it reads
	stages    []stage.Stage     // of the nodes, in their order
	scheduled []stage.Scheduled // among the stages; saves a type assertion for each record
	horizon   *horizon          // nil: the segment has no operator
	dedup     *dedup            // nil: the leaves have no DEDUPLICATE BY
	others    []reader          // of the leaves after the first
	interrupt func() error      // see Core.Interrupt; usually nil

	format     *format      // nil: all pipelines of the core read JSON
	inherited  windows.Tick // see firstWatermark
	accepts    bool         // late records may revise rows
	closesUpTo windows.Tick // limits the watermark of the stages: see limitReplay
	suspended  bool
	cause      string
	skips      string // rows for which user functions are not called: see calls

	def Definition
	id  string // name@hash: another query under the same name is another pipeline

	segment  *segment
	selectAt int          // which of the definition's queries the segment is of
	graph    bool         // that query has operators
	lookback windows.Tick // of that query

	meaning string // tells apart the few queries that have one id: see sql.Query.Meaning

	// Of a query with several segments: see shuffle.go.
	tag, to   [8]byte    // in which its id ends, and that of who gets its partials
	sender    *sql.Query // whose partials or rows go to the shuffle topic, nil: none
	exchange  exchange
	told      windows.Tick // end of the newest slice that the others know to be passed
	upstreams []upstream   // by partition of the source, where it merges

	idling idling // over timestamps of producers
	chain  chaining

	depends int64 // oldest record that the current rows come from: see hopping.Stage

	from   int64          // first offset that belongs to it; with id it tells runs of a query apart
	begin  int64          // first offset that a rebuild feeds it
	fresh  bool           // the store holds nothing of this run
	lacks  bool           // the checkpoint did not have all pipelines of its definition: the next Switch adds them
	rewind rewinder       // where a rebuild would begin
	before windows.Clocks // before the record at hand

	snapshots      snapshotting
	fromLog        bool // it was recovered without the store
	gap            *gap // that its replay has; usually nil
	loss           Loss
	toldIncomplete windows.Tick // the loss.Until that was last sent to the shuffle topic

	repairPlan *sql.RepairPlan // nil without the setting repair

	actor *actorHost // nil: the segment has no actor

	// See lane.
	duty      *Duty      // nil: it writes all rows
	laned     bool       // it is or was in a lane
	born      int64      // the core's position when it was created, if it began before that
	rewound   rewindMark // of the newest checkpoint
	keysUntil int64      // likewise

	figures partition.PipelineFigures
	remarks remark.Recent
	leeway  *leeway // nil before the first slight adjustment

	into   uint32             // number of the result topic
	intoOf *partition.Effects // where into holds
	labels *labels            // nil: the segment writes no rows of windows

	rareFrom time.Duration // from when its next row is rare: see rareRows

	handed int64 // rows that went from one node to a stage or to another partition

	// See pieces.
	tally   tally
	settled windows.Clocks // at the last checkpoint between steps; in a lane, before the current step
	deleted bool           // it has given up a step
	stride  windows.Tick   // number of the last stride that the stages have passed

	burst burst // limits the output of the windows that one advance of the watermark closes
	yield yield // limits the rows and dead letters that the current record produces

	over []byte // scratch of apply
}

// apply runs one record through policies, WHERE and the windows.
func (p *pipeline) apply(r *partition.Record) error {
	if p.untracked() {
		return p.tracked(func() error { return p.apply(r) })
	}
	if p.duty != nil {
		if err := p.reachBackup(r.Offset); err != nil {
			return err
		}
	}
	p.noteInput(&p.remarks.Tally)
	p.figures.In++
	p.figures.Work++
	if p.core.other && p.query.HidesDevice() {
		p.figures.OtherDevice++
	}
	if p.skipsRow() {
		p.skipRow(r)
		return p.pass(r)
	}
	arrival := p.arrival(r)
	event, timed := arrival, false
	if p.dedup != nil {
		event, timed = p.timeBeforeDedup(arrival)
	}
	if p.dedup != nil && (!timed || event >= arrival-p.def.Late) {
		if done, err := p.deduplicate(r, arrival); done {
			return err
		}
	}
	if p.query.Timestamp != nil && !timed {
		if event, timed = p.query.EventTime(p.env); !timed {
			p.untimed(r)
			return p.pass(r)
		}
	}
	var over []byte
	if len(p.query.Over) > 0 {
		p.over = p.query.AppendOver(p.over[:0], p.env)
		over = p.over
	}
	before := p.begun(r)
	p.rewind.trail(r.Offset, before)
	if p.trailsInherited() {
		if err := p.takeInherited(); err != nil {
			return err
		}
	}
	if p.accepts {
		if err := p.revise(arrival); err != nil {
			return err
		}
	}
	if p.timeline.Chained() && !r.Plain { // the writer has applied its own early policy
		arrival = max(arrival, event)
	}
	ts, v := p.timeline.Admit(over, event, arrival)
	count(&p.figures, r, v)
	if offTime(v, event, arrival) {
		p.noteTime(&p.remarks.Tally, r, v, event, arrival, ts)
	}
	if len(p.core.watches) > 0 {
		p.core.sample(p, r, event, arrival, v)
	}
	if !v.Processed() {
		p.leaveOut(r, v, event, ts)
		return p.fire(over)
	}
	if p.duty != nil {
		p.markOrphan(ts)
	}
	if p.horizon != nil {
		p.horizon.note(p, r.Offset, ts, *before)
	}
	err := p.takeRecord(r, over, event, ts, before)
	if err == nil && p.others != nil {
		err = p.takeOthers(r, over, event, ts, before)
	}
	if err != nil {
		return err
	}
	return p.fire(over)
}

// leaveOut handles a record that the time policies have not let through.
func (p *pipeline) leaveOut(r *partition.Record, v windows.Verdict, event, ts windows.Tick) {
	if p.leavesToRepair(v) {
		p.markLate(r, event, ts)
		return
	}
	p.figures.Dropped++
	if v.Ruling == windows.Aside {
		p.aside(r, asideReasons[v.Reason], event, ts)
	}
}

// untimed refuses a record without a time.
func (p *pipeline) untimed(r *partition.Record) {
	p.noteRecord(p.env.Failure(remark.NoTime))
	p.figures.TsInvalid++
	p.figures.TsReason = p.env.ErrorText()
	p.refuse(r, partition.ReasonTsInvalid, p.figures.TsReason)
	p.env.Errors = p.env.Errors[:0]
}

// take gives a record, or a row of it, to the windows, an operator or the output. One that has not the
// types of CREATE TABLE is refused.
func (p *pipeline) take(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks) error {
	if accepted := p.query.Fits(p.env) && p.query.Accept(p.env); !p.valid(r) || !accepted {
		return nil
	}
	if p.core.inspects {
		p.inspectSeries()
	}
	switch {
	case p.direct != nil:
		return p.add(r, over, event, ts, before)
	case p.writes:
		return p.project(r)
	case p.carry(r):
		return p.feed(r, 0, ts, p.core.groupKey, p.core.args)
	}
	return nil
}

func (p *pipeline) add(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks) error {
	if c := p.core; p.evaluate(r) {
		p.put(r, over, event, ts, before, c.groupKey, p.env.KeyFloats, c.args)
	}
	return nil
}

// evaluate computes the group key and the arguments of a record into the core's scratch space. It
// reports false if the record has become a dead letter.
func (p *pipeline) evaluate(r *partition.Record) bool {
	c := p.core
	c.groupKey = p.input.AppendKey(c.groupKey[:0], p.env)
	c.args = p.input.AppendArgs(c.args[:0], p.env)
	if len(p.env.Errors) > 0 {
		p.rowErrors(r)
		return false
	}
	if p.keyAt >= 0 && !c.o.FromDevices && !c.o.SinglePartition {
		// A single string key lies in its tuple as it is, between tag and end.
		same := len(p.input.Keys) == 1 && len(r.Key) > 0 && len(c.groupKey) == len(r.Key)+2 && string(c.groupKey[1:len(c.groupKey)-1]) == string(r.Key)
		if !same && strays(p.query, p.env, r.Key) {
			p.figures.KeyMismatch++
		}
	}
	return true
}

// put adds a group key and its arguments to the windows.
func (p *pipeline) put(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks, key []byte, floats windows.KeyFloats, args []windows.Value) {
	out := p.direct.AddRecord(r.Offset, ts, key, args, floats, over)
	if out.NewSlice {
		p.rewind.mark(r.Offset, *before)
	}
	switch {
	case out.NoWindow:
		p.figures.NoWindow++
	case out.PastGrace:
		p.figures.PastGrace++
		if !p.core.applied.lateAlready() {
			p.core.tooLate(p, r)
			p.noteRecord(remark.Event{Kind: remark.PastGrace, Text: rulingTexts[windows.Aside], Value: windows.DatetimeOf(event)})
			p.aside(r, partition.ReasonPastGrace, event, ts)
		}
	}
	if out.Refused != 0 {
		p.noteRecord(p.query.RefusedValue(out.Refused, args))
		p.figures.RowErrors++
		p.refuse(r, partition.ReasonRowError, p.query.RefusedText(out.Refused))
	}
}

// valid sends a record whose expressions failed to the dead letters.
func (p *pipeline) valid(r *partition.Record) bool {
	if len(p.env.Errors) == 0 {
		return true
	}
	p.rowErrors(r)
	return false
}

func (p *pipeline) rowErrors(r *partition.Record) {
	p.noteRecord(p.env.Failure(remark.Failed))
	p.figures.RowErrors += int64(len(p.env.Errors))
	p.refuse(r, partition.ReasonRowError, p.env.ErrorText())
	p.env.Errors = p.env.Errors[:0]
}

// pass lets a record count for the clock alone.
func (p *pipeline) pass(r *partition.Record) error {
	p.rewind.trail(r.Offset, p.begun(r))
	return p.advance(p.arrival(r))
}

// advance moves the arrival clock, unless the pipeline follows a writer.
func (p *pipeline) advance(a windows.Tick) error {
	if p.dedup != nil && a != windows.Unset {
		p.dedup.Expire(a - p.dedup.linger)
	}
	if p.chained() {
		return nil
	}
	return p.moveClock(a)
}

func (p *pipeline) moveClock(a windows.Tick) error {
	if p.untracked() {
		return p.tracked(func() error { return p.moveClock(a) })
	}
	if err := p.revise(a); err != nil {
		return err
	}
	p.timeline.Advance(a)
	return p.fire(nil)
}

// reads reports whether the record at an offset is for this pipeline.
func (p *pipeline) reads(offset int64) bool {
	return offset >= p.from && offset >= p.begin && !p.suspended
}

// stamped reports whether a record's arrival is when it was first read.
func (p *pipeline) stamped() bool { return p.def.Arrival == "read" && !p.chained() }

// arrival is the arrival of a record for this pipeline.
func (p *pipeline) arrival(r *partition.Record) windows.Tick {
	if p.stamped() {
		// A replay that begins after the entry of the stamp has the stamp in the pipeline's clocks.
		return max(p.core.stamp, p.timeline.Arrival(), windows.MinTick)
	}
	return max(p.timeline.ArrivalOf(r.Arrival, r.ByLog), windows.MinTick)
}

// readClocks sets c to the clocks before the current record, for a rebuild that starts with that record.
// Its stamp may have been journaled further back, and is the first thing to
// count.
func (p *pipeline) readClocks(c *windows.Clocks) {
	p.timeline.ReadClocks(c)
	if p.stamped() {
		c.Arrival = max(c.Arrival, p.core.stamp)
	}
}

// oldest is the smallest offset that the state of the stages depends on.
func (p *pipeline) oldest() (offset int64, open bool) {
	if p.horizon != nil {
		return p.horizon.oldest(p.timeline.Watermark(nil), !p.holds())
	}
	for _, s := range p.scheduled {
		if at, any := s.Oldest(); any && (!open || at < offset) {
			offset, open = at, true
		}
	}
	return offset, open
}

// holds reports whether any node has state. The keys of a dedup have a rewind point of their own.
func (p *pipeline) holds() bool {
	return slices.ContainsFunc(p.nodes, func(n *node) bool { return n.stage != nil && n.stage.Size().Entries > 0 })
}

func (p *pipeline) openWindows() (n uint64) {
	for _, s := range p.scheduled {
		n += uint64(s.OpenWindows())
	}
	return n
}

// restart forgets what ticks did before the pipeline began: they have its first
// position, too.
func (p *pipeline) restart() error {
	clocks := windows.Clocks{Arrival: windows.Unset, Newest: windows.Unset, Watermark: windows.Unset}
	if p.rewind.keysUntil > p.from { // see rewindKeys
		clocks.Newest, clocks.Watermark = p.rewound.clocks.Newest, p.rewound.clocks.Watermark
	}
	p.timeline.Reset(clocks)
	p.rewind.marks, p.upstreams, p.told, p.idling.sent = nil, nil, windows.Unset, windows.Unset
	if err := p.release(); err != nil {
		return err
	}
	return p.open()
}
