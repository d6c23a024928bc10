package pipelines

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Loss says what a pipeline lacks because both its state and its input were gone.
//
// # Steps
//
//  1. The pipeline replays the input that is left, with its output suppressed like that of any replay.
//  2. At the committed position, it takes the clocks of the checkpoint. That silently closes the windows
//     whose rows were written before.
//  3. It marks its rows with device.HeaderIncomplete, up to the last row that a lost record can affect. It
//     sends that time through the shuffle topic, and readers of marked rows mark their own rows.
//  4. No replay from before Offset gives the new state, so the host writes a snapshot.
//
// # Invariants
//
//   - No other pipeline of the core changes its position or its state.
//   - No row is written twice.
//
// Why not stop the pipeline: nothing can bring the records back, and later input would expire too.
type Loss struct {
	Count, Offset int64 // how often the pipeline has lost state, and its position after the last time
	From, To      int64 // the input offsets that rows may lack
	// Rows with times up to Until may be incomplete, which was noticed at the time At. At is 0 if no
	// row is affected.
	At, Until windows.Tick
}

// gap is the input from an offset up to the start of the log.
type gap struct {
	from int64
	Retained
}

// closesByKey reports whether single keys close their windows. A checkpoint does not say which keys
// have done so, so an old state without the later input could write their rows again.
func (p *pipeline) closesByKey() bool {
	return p.timeMode() == windows.ByEventPerKey && len(p.scheduled) > 0
}

// miss notes that the replay up to a checkpoint lacks the input from an offset on.
func (p *pipeline) miss(from int64, input Retained, at *Clock) {
	if p.gap != nil {
		from = p.gap.from
	}
	p.gap = &gap{from, input}
	if at.Clocks.Guard == windows.ChainGuard() { // the replay may not meet that journal entry
		p.timeline.SetGuard(at.Clocks.Guard)
	}
}

// acceptLoss makes steps 2 and 3 of [Loss]. The core must be suppressed, and at the checkpoint's position.
func (p *pipeline) acceptLoss(want *Clock) error {
	c, lost, clocks := p.core, *p.gap, want.Clocks
	p.gap, lost.Start = nil, min(lost.Start, c.position)
	if want.Written.Outputs > 0 && len(p.stages) > 0 { // the step would now give other rows
		clocks.Watermark, p.tally = max(clocks.Watermark, want.Written.Reached), tally{}
		if p.timeMode() == windows.ByArrival {
			clocks.Arrival = clocks.Watermark
		}
	}
	if err := p.raiseClocks(clocks); err != nil {
		return err
	}
	p.countLoss()
	// A lane that was halted within a step has not counted its windows.
	hadWindows := want.OpenWindows > 0 || (c.lane != nil && len(p.scheduled) > 0)
	if !want.Empty && (hadWindows || p.keepsMoreThanWindows()) {
		p.lack(lost, p.newestReplayed(lost))
	}
	return p.fire(nil)
}

// keepsMoreThanWindows reports whether the pipeline can have state without any open window.
func (p *pipeline) keepsMoreThanWindows() bool {
	return len(p.stages) > len(p.scheduled) || (p.accepts && len(p.stages) > 0)
}

// isEmpty returns Clock.Empty.
func (p *pipeline) isEmpty() bool {
	return p.horizon != nil && !p.accepts && p.dedup == nil && !p.holds()
}

// newestReplayed returns a time that no record in a gap of the replay is later than.
func (p *pipeline) newestReplayed(lost gap) windows.Tick {
	o, now := &p.core.o, p.timeline.Clocks()
	newest := max(now.Newest, now.Watermark)
	if p.timeMode() == windows.ByEventPerKey {
		newest = max(newest, now.Arrival+p.lead())
	}
	switch {
	case o.Merges: // partial results and rows are ahead of all clocks
		return max(newest, lost.Arrival+p.lead())
	case p.stamped(), o.ProducerTime && !o.LogTime:
		return newest
	}
	return min(newest, lost.Arrival+p.lead())
}

// lead returns how far the time of a record can be ahead of its arrival.
func (p *pipeline) lead() windows.Tick {
	if slices.ContainsFunc(p.nodes[len(p.nodes)-1].query.Leaves(), func(q *sql.Query) bool { return q.Timestamp != nil }) {
		return min(p.def.Early, windows.MaxSpan)
	}
	return 0
}

func (p *pipeline) countLoss() {
	p.loss.Count++
	p.loss.Offset = p.core.position
	p.snapshots.writing = false
	p.core.main().unsaved++
}

// lack makes step 3 of [Loss] for records with times up to newest.
func (p *pipeline) lack(lost gap, newest windows.Tick) {
	p.markIncomplete(newest, lost.Now)

	// A window may have lost all of its rows, so marked rows are not enough.
	oldest := max(p.timeline.Watermark(nil), 0)
	p.markLost(windows.Between(min(oldest, newest), newest))

	if lost.from < lost.Start {
		p.loss.From, p.loss.To, p.loss.At = lost.from, lost.Start, lost.Now
	}
}

// SkipDeleted moves the core past records that retention has deleted unread. The pipelines keep their state.
func (c *Core) SkipDeleted(input Retained) error {
	from := c.position
	if input.Start <= from {
		return nil
	}
	c.Skip(input.Start)
	if c.unfinished.Kind == partition.EntryArrival {
		c.forgetPieces()
	}
	for _, p := range c.pipes {
		if !p.reads(input.Start - 1) {
			continue
		}
		if err := p.endBirths(from); err != nil {
			return err
		}
		p.countLoss()
		if p.delaysRows() {
			p.lack(gap{max(from, p.from), input}, max(p.reached(), input.Arrival+p.lead()))
		}
	}
	return nil
}

// delaysRows reports whether a record can affect rows after its own step.
func (p *pipeline) delaysRows() bool { return len(p.stages) > 0 || p.sender != nil }

// Lose is Skip for records that retention has deleted.
func (f *Feed) Lose(input Retained) error {
	l, c := f.lane, f.lane.core
	if err := c.part(); err != nil {
		return err
	}
	replayed := min(input.Start, max(l.position, c.position))
	for _, p := range c.pipes {
		from := max(c.position, p.begin)
		if from >= replayed {
			continue
		}
		at := l.clockOf(p)
		if p.closesByKey() {
			from, p.fresh = at.Rewind, true
			if err := errors.Join(p.restart(), p.rebuild(at)); err != nil {
				return err
			}
		}
		p.miss(from, input, at)
	}
	if err := f.Skip(replayed); err != nil || l.feed != f {
		return err
	}
	return c.SkipDeleted(input)
}

// markIncomplete marks the rows that input with times up to newest can affect.
func (p *pipeline) markIncomplete(newest, now windows.Tick) {
	newest = min(max(newest, windows.MinTick), windows.MaxTick)
	if p.dedup != nil {
		newest += p.dedup.within
	}
	inputs := map[*node]windows.Tick{}
	for _, n := range p.nodes {
		inputs[n.next] = max(inputs[n.next], n.lastAffected(max(inputs[n], newest)))
	}
	if until := min(inputs[nil], windows.MaxTick); until > p.loss.Until {
		p.loss.From, p.loss.To, p.loss.At, p.loss.Until = 0, 0, max(now, 1), until
	}
}

// lastAffected returns the time of the last row of the node that input with the time t can affect.
func (n *node) lastAffected(t windows.Tick) windows.Tick {
	q := n.query
	switch op := q.Operator.(type) {
	case nil:
		if q.Window == nil || (n.next == nil && n.pipeline.segment.partials) {
			return t
		}
		return q.Window.FinalEnd(t)
	case sql.Hold:
		return q.Window.FinalEnd(t + op.Lookback)
	case sql.Deduplicate:
		return t + op.Within
	}
	return t + q.Reach()
}

// tellIncomplete tells the pipeline's shuffle partitions up to which time its output is incomplete. It
// must come before the next watermark.
func (p *pipeline) tellIncomplete() {
	if p.loss.Until <= p.toldIncomplete {
		return
	}
	p.toldIncomplete = p.loss.Until
	p.tellAll(shuffleIncomplete, p.loss.Until)
}

// isIncomplete reports whether a record is a marked row. A device's message can have any header.
func isIncomplete(r *partition.Record) bool {
	return r.Header(device.HeaderIncomplete) != nil && r.Header(partition.EventSource) == nil
}

// passOnIncomplete follows the step of a marked row.
func (c *Core) passOnIncomplete(r *partition.Record) {
	c.incomplete = false
	if c.suppressed {
		return
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) && p.delaysRows() {
			p.markIncomplete(max(p.timeline.Newest(), p.timeline.Watermark(nil)), r.Arrival)
		}
	}
}

// markRow gives the newest output HeaderIncomplete if the row with the time t needs that header, and
// reports whether it does.
func (p *pipeline) markRow(t windows.Tick) bool {
	lostState := p.loss.At != 0 && t <= p.loss.Until
	fromIncompleteRecord := p.core.incomplete && len(p.scheduled) == 0

	if lostState || fromIncompleteRecord || p.beganWithoutInput(t) {
		p.core.effects.WithHeaders(partition.Header{Key: device.HeaderIncomplete, Value: []byte("true")})
		return true
	}
	return false
}
