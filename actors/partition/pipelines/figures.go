package pipelines

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Report fills in figures, those of the queries of one definition together.
func (c *Core) Report(f *partition.Figures) {
	f.Pipelines = slices.Grow(f.Pipelines, len(c.pipes))
	for _, p := range c.current() {
		r := p.report()
		if n := len(f.Pipelines); n > 0 && f.Pipelines[n-1].Name == r.Name {
			addFigures(&f.Pipelines[n-1], &r)
			continue
		}
		f.Pipelines = append(f.Pipelines, r)
	}
}

// addFigures adds the figures of another query of the same definition. The watermark is that of the
// one that is behind.
func addFigures(a, b *partition.PipelineFigures) {
	for _, sum := range [...]struct {
		to   *int64
		more int64
	}{
		{&a.In, b.In}, {&a.Out, b.Out}, {&a.Late, b.Late}, {&a.OutOfOrder, b.OutOfOrder}, {&a.Early, b.Early},
		{&a.Adjusted, b.Adjusted}, {&a.Dropped, b.Dropped}, {&a.PastGrace, b.PastGrace}, {&a.TsInvalid, b.TsInvalid},
		{&a.RowErrors, b.RowErrors}, {&a.DeadLetters, b.DeadLetters}, {&a.KeyMismatch, b.KeyMismatch},
		{&a.NoWindow, b.NoWindow}, {&a.OtherDevice, b.OtherDevice}, {&a.IdleTicks, b.IdleTicks}, {&a.StateBytes, b.StateBytes}, {&a.Work, b.Work},
		{&a.Malformed, b.Malformed}, {&a.TooLarge, b.TooLarge}, {&a.GatewayAdjusted, b.GatewayAdjusted},
		{&a.UnknownAliases, b.UnknownAliases}, {&a.BirthsDropped, b.BirthsDropped}, {&a.Duplicates, b.Duplicates},
		{&a.Compared, b.Compared}, {&a.Uncompared, b.Uncompared}, {&a.Tombstones, b.Tombstones},
		{&a.ActorKeys, b.ActorKeys}, {&a.ActorMessages, b.ActorMessages}, {&a.ActorTimers, b.ActorTimers},
	} {
		*sum.to += sum.more
	}
	a.TsReason, a.Unreadable = cmp.Or(a.TsReason, b.TsReason), cmp.Or(a.Unreadable, b.Unreadable)
	a.Watermark, a.Arrival = min(a.Watermark, b.Watermark), min(a.Arrival, b.Arrival)
	a.Due, a.Sent = min(a.Due, b.Due), max(a.Sent, b.Sent)
	a.OpenWindows, a.OpenKeys = a.OpenWindows+b.OpenWindows, a.OpenKeys+b.OpenKeys
	a.Suspended, a.Holds, a.Actors = a.Suspended || b.Suspended, a.Holds || b.Holds, a.Actors || b.Actors
}

// countRefused counts a record or event that can't be read, for each pipeline that it concerns.
func (c *Core) countRefused(r *partition.Record, reason, detail string) {
	e := remark.Event{Kind: remark.Unreadable, Text: detail}
	expected := c.only != nil && c.only.Expects(r.Value)
	if reason == partition.ReasonMalformed && !expected && !c.o.Merges { // only admins may read the shuffle topic
		e.Payload = r.Value
	}
	add := func(p *pipeline, f *partition.PipelineFigures, t *remark.Tally) {
		p.noteInput(t)
		p.noteIn(t, &e)
		f.DeadLetters++
		switch reason {
		case partition.ReasonMalformed:
			f.Malformed, f.Unreadable = f.Malformed+1, detail
		case partition.ReasonTooLarge:
			f.TooLarge, f.Unreadable = f.TooLarge+1, detail
		}
	}
	for _, s := range c.sharing.shared {
		if c.concerns(s.lead.format) {
			add(s.lead, &s.figures, &s.remarks)
		}
	}
	for _, p := range c.sharing.alone {
		if p.reads(r.Offset) && c.concerns(p.format) {
			add(p, &p.figures, &p.remarks.Tally)
		}
	}
}

// count adds what the policies have made of a record.
func count(f *partition.PipelineFigures, r *partition.Record, v windows.Verdict) {
	if v == (windows.Verdict{}) {
		return
	}
	if v.IsLate {
		f.Late++
	}
	if v.IsOutOfOrder {
		f.OutOfOrder++
	}
	if v.Reason == windows.Early {
		f.Early++
	}
	if v.Ruling == windows.Adjusted || v.Ruling == windows.Clamped {
		f.Adjusted++
		if v.Ruling == windows.Adjusted && r.Header(device.HeaderGateway) != nil {
			f.GatewayAdjusted++
		}
	}
}

func (p *pipeline) report() partition.PipelineFigures {
	f := p.figures
	if p.shared != nil {
		addFigures(&f, &p.shared.figures)
	}
	f.Name = p.def.Name
	_, f.Suspended = p.suspension()
	f.Watermark, f.Arrival = p.shown()
	if p.core.o.Merges {
		f.Due, _ = p.nextDue()
	}
	if p.sender != nil {
		f.Sent = p.idling.sent
	}
	f.OpenWindows += int(p.openWindows())
	if p.actor != nil {
		p.actor.report(&f)
	}
	for _, s := range p.stages {
		size := s.Size()
		f.OpenKeys += int(size.Keys)
		f.StateBytes += size.Memory + size.Spilled
	}
	return f
}

// shown returns the watermark and the arrival clock as far as the idle clock has come.
func (p *pipeline) shown() (mark, arrival windows.Tick) {
	mark, arrival = p.timeline.Watermark(nil), p.timeline.Arrival()
	quiet := p.core.quiet
	if p.core.o.Merges { // see AssumeWatermark
		return max(mark, quiet), max(arrival, quiet)
	}
	if p.stamped() {
		quiet = p.core.quietRead
	}
	if p.suspended || p.chained() || quiet == windows.Unset || quiet <= arrival {
		return mark, arrival
	}
	if p.sender != nil && !p.stamped() && p.core.IdlesApart() && p.unfed() {
		return mark, arrival // it follows the other partitions, not the wall clock
	}
	return max(mark, quiet-p.lateness()), quiet
}
