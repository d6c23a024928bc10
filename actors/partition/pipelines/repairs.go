package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
)

// With the setting repair, a pipeline leaves late readings to repairs (docs/internals/repair.md).
//
// # Steps
//
//  1. The timeline puts a late or out-of-order reading aside, so the reading moves only the arrival clock.
//  2. The pipeline marks the reading's time and device. A reading that is older than the setting goes to
//     the late topic, and its mark only puts the rows in doubt.
//  3. Take writes the marks of the core and its lanes, so they are committed with the reading's offset.
//
// # Invariants
//
//   - Marks never affect the state, so a replay makes no marks and needs none.
//   - A mark may be repeated, because a repair writes only differences. So both runs of an edit may mark a
//     reading, and a step that is repeated after a crash does not count its marks among its outputs.
//
// Why not let a late reading into the windows that are still open: HOLD and later steps have already
// handled the readings after it.

// leavesToRepair reports whether step 1 has put a record aside.
func (p *pipeline) leavesToRepair(v windows.Verdict) bool {
	return v.Ruling == windows.Aside && v.Reason != windows.Early && p.def.Repair > 0
}

// markLate makes step 2. ts is the time to which the reading would have been adjusted.
func (p *pipeline) markLate(r *partition.Record, event, ts windows.Tick) {
	if p.core.suppressed || p.filtersOut(event) || p.rejectTooOld(r, event) {
		return
	}
	m := marks.Mark{Device: p.deviceOf(), Events: windows.Instant(event)}
	if !p.mutesLetter(r, partition.ReasonLate) {
		m.Count, m.Sender = 1, partition.Text(r.Key)
		p.noteRecord(remark.Event{Kind: remark.LeftToRepair, Text: "the record was left to a repair", Value: windows.DatetimeOf(event), Span: ts - event})
	}
	p.markRecord(r, m)
	if d := p.duty; d != nil && d.FollowsAdjusting && ts <= d.After {
		p.mark(marks.Mark{Device: m.Device, Events: windows.Between(event, d.After)}) // the earlier run has counted it in a later window
	}
}

// filtersOut reports whether WHERE would certainly have dropped the current record if it had been punctual.
// Otherwise one late message would cause a repair in every pipeline of its source.
func (p *pipeline) filtersOut(event windows.Tick) bool {
	q, env := p.query, p.env
	if q.Where == nil || p.dedup != nil || p.others != nil || p.calls != nil || q.Applies() || q.ReadsTwin() {
		return false
	}
	env.Timestamp = event
	dropped := !q.Accept(env) && len(env.Errors) == 0
	env.Errors = env.Errors[:0]
	return dropped
}

// rejectTooOld sends a record to the late topic if it is older than the setting repair, and reports
// whether it is.
func (p *pipeline) rejectTooOld(r *partition.Record, event windows.Tick) bool {
	arrival := p.arrival(r)
	if arrival-event <= p.def.Repair {
		return false
	}
	p.figures.Dropped++
	p.noteRecord(remark.Event{Kind: remark.PastRepair, Text: rulingTexts[windows.Aside], Value: windows.DatetimeOf(event), Span: arrival - event})
	p.aside(r, partition.ReasonLate, event, arrival-p.def.Repair)
	p.markRecord(r, marks.Mark{Device: p.deviceOf(), Events: windows.Instant(event), Cause: reasons.BeyondRepair})
	return true
}

// deviceOf returns the device for a mark about the current record.
func (p *pipeline) deviceOf() string {
	if p.repairPlan == nil {
		return ""
	}
	return p.repairPlan.Device(p.env)
}

// timeBeforeDedup returns the event time of the current record if DEDUPLICATE BY must not see a late
// record. That clause goes by arrival, so the readings of a backlog would hide each other and later readings.
func (p *pipeline) timeBeforeDedup(arrival windows.Tick) (event windows.Tick, known bool) {
	if p.def.Repair == 0 || p.query.Timestamp == nil || p.chained() {
		return arrival, false
	}
	event, known = p.query.EventTime(p.env)
	known = known && len(p.env.Errors) == 0
	p.env.Errors = p.env.Errors[:0]
	return event, known
}

// markOrphan marks a punctual reading whose window belongs to a run that has ended. That happens after an
// edit has raised the delay.
func (p *pipeline) markOrphan(ts windows.Tick) {
	if d := p.duty; d != nil && ts <= d.After && d.Alone && p.def.Repair > 0 && !p.core.suppressed {
		p.mark(marks.Mark{Device: p.deviceOf(), Events: windows.Instant(ts)})
	}
}

// markRows marks, for all devices, the input of rows or partial results with times in [from, to]. It does
// nothing without the setting repair.
func (p *pipeline) markRows(from, to windows.Tick) {
	if p.def.Repair == 0 {
		return
	}
	if _, sieves := p.query.Operator.(sql.Deduplicate); sieves { // such a row has the time of the floor
		to += p.def.Late + p.lead()
	}
	p.mark(marks.Mark{Events: windows.Between(from-1, to)}) // a window need not include its end
}

// markRecord adds the mark of a record, unless an edit reads the record again and the mark has nothing new. Such a
// mark would make the rows outdated again that the owner has accepted after the edit.
func (p *pipeline) markRecord(r *partition.Record, m marks.Mark) {
	if p.repairPlan == nil {
		p.mark(m)
		return
	}

	ends := p.repairPlan.Affected(m.Events)
	d := p.duty
	wasMarked := d != nil && d.Edited && !d.FollowsAdjusting && r.Offset < d.Takes && ends.Last() <= d.After
	if !wasMarked {
		m.Window = ends.First()
		p.mark(m)
	}
}

// markLost marks the rows that lack input with some event times, which retention has deleted unread.
func (p *pipeline) markLost(events windows.Span) {
	lost := marks.Mark{Pipeline: p.def.Name, Events: events, Cause: reasons.InputLost}
	if p.def.Repair == 0 {
		if mayHaveWindows := p.labels != nil || p.sender != nil; mayHaveWindows {
			p.core.main().losses.Add(lost)
		}
		return
	}

	// The history may have the records, and some of them can have been late.
	p.mark(lost)
	p.markRows(events.First()-p.def.Repair, events.Last())
}

// TakeLosses returns the marks of the pipelines without the setting repair that have lost input. The caller must
// store them before the next commit. They are no effects, because the hub may not have a topic for marks yet.
func (c *Core) TakeLosses() []marks.Mark {
	if c.suppressed {
		return nil
	}
	return c.losses.Take()
}

func (p *pipeline) mark(m marks.Mark) {
	m.Pipeline = p.def.Name
	p.core.main().marks.Add(m)
}

// MarkStarts marks the first windows of the pipelines that a Switch has just started, because those windows
// lack the earlier records. missed reports whether a record before an offset has arrived since a time.
// MarkStarts must follow Postpone.
func (c *Core) MarkStarts(now windows.Tick, missed func(before int64, since windows.Tick) bool) {
	for _, p := range c.pipes {
		if c.o.Merges || p.def.Repair == 0 || !p.fresh || p.laned || p.from < c.position {
			continue
		}
		if from := now - p.def.Late; missed(p.from, from-p.lookback) {
			p.mark(marks.Mark{Events: windows.Between(from, now)})
		}
	}
}

// markDropped marks the open windows of a pipeline that a restart replaces with one of next. With a long
// delay or a slow writer, those windows end before the first window of the new pipeline.
func (p *pipeline) markDropped(next []*pipeline) {
	restarts := func(n *pipeline) bool { return n.def.Name == p.def.Name && n.def.Repair > 0 && n.fresh && !n.laned }
	if w := p.timeline.Watermark(nil); w != windows.Unset && p.holds() && slices.ContainsFunc(next, restarts) {
		p.mark(marks.Mark{Events: windows.Between(w, max(p.timeline.Newest(), p.timeline.Arrival()))})
	}
}

// writeMarks makes step 3.
func (c *Core) writeMarks() {
	list := c.marks.Take()
	if len(list) == 0 || c.o.Repairs == "" {
		return
	}
	origin := fmt.Sprintln(c.o.Source, c.o.Partition, c.position, c.pieces.serial, c.guard.next.Wall)
	for some := range slices.Chunk(list, marks.PerRecord) {
		key, value := marks.Encode(origin, some)
		c.effects.Entry(c.effects.Topic(c.o.Repairs), key, value)
	}
}

// A partition over timestamps of producers counts as abandoned if it has been silent for requiredSilence,
// and its idle clock is further than requiredLead from a required watermark.
const (
	requiredSilence = 10 * windows.Second
	requiredLead    = windows.Minute
)

// requiredClock returns the arrival clock that an abandoned partition takes for Guidance.Required, or Unset.
// own is the pipeline's idle clock, which may be a year behind, or Unset for ever.
func (p *pipeline) requiredClock(own, wall windows.Tick) windows.Tick {
	to := windows.Unset
	if wall-p.core.roseAt < requiredSilence {
		return to
	}
	for _, w := range p.chain.required {
		if a := w + p.lateness(); w > p.timeline.Watermark(nil) && a <= wall-requiredSilence && a-requiredLead > own {
			to = max(to, a)
		}
	}
	return to
}
