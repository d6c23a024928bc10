package pipelines

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// Remarks returns what each definition has not used as it was sent in the last [remark.Period].
func (c *Core) Remarks(now windows.Tick) map[string]remark.Tally {
	byName := map[string]remark.Tally{}
	for _, p := range c.current() {
		if p.shared != nil {
			p.shared.handOutRemarks()
		}
		if sum := p.remarks.Sum(now); sum.Input > 0 || len(sum.Counts)+len(sum.Confirmed) > 0 {
			all := byName[p.def.Name]
			all.Overlay(sum)
			byName[p.def.Name] = all
		}
	}
	return byName
}

// FreshRemarks are the events of one definition since the previous [Core.TakeRemarks].
type FreshRemarks struct {
	remark.Tally
	// Revision changes with the run and with the code of its actors, and is the same on all nodes.
	Revision uint64
}

// TakeRemarks returns the new events of all definitions, also of those without events. A caller that wants
// each event must call it before each call of Remarks.
func (c *Core) TakeRemarks() map[string]FreshRemarks {
	byName := make(map[string]FreshRemarks, len(c.pipes))
	for _, p := range c.current() {
		if p.shared != nil {
			p.shared.handOutRemarks()
		}
		all := byName[p.def.Name]
		all.Overlay(p.remarks.Take())
		all.Revision += stage.Hash([]byte(p.id))
		if p.actor != nil {
			all.Revision += p.actor.code
		}
		byName[p.def.Name] = all
	}
	return byName
}

// RemediesOf returns the remedies that a definition with these queries accepts.
// enrichments are as for [CheckRepair].
func RemediesOf(d *Definition, queries []*sql.Query, enrichments []string) remark.Remedies {
	readsTopic := slices.ContainsFunc(sql.Leaves(queries), func(leaf *sql.Query) bool { return !leaf.FromDevices })
	devices := !readsTopic && d.Payload().IsJSON()
	if d.Repair != 0 {
		return remark.Remedies{Repairing: true, Devices: devices}
	}

	repaired := *d
	repaired.Repair = d.Late + windows.Day
	err := CheckRepair(&repaired, queries, enrichments)
	windowed := slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.Window != nil })
	final := slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.HasOperator() || q.Input != nil || (q.TwoStages && len(q.Over) > 0) })

	// A query without state has put nothing into a wrong window, and a gateway's module has no history to query.
	runsOverThePast := !slices.ContainsFunc(queries, func(q *sql.Query) bool { return !q.RunsOverThePast() })
	hasPastWindows := !d.Messages && slices.ContainsFunc(queries, (*sql.Query).KeepsState)
	queryHelps := err != nil && runsOverThePast && hasPastWindows
	return remark.Remedies{Repair: err == nil && !d.Messages, Grace: windowed && !final, Query: queryHelps, Devices: devices}
}

// handOutRemarks moves what the shared timeline has counted to each of its pipelines.
func (s *shared) handOutRemarks() {
	if s.remarks.Input == 0 && s.remarks.Confirmed == nil {
		return
	}
	for _, i := range s.members {
		s.core.pipes[i].remarks.Merge(s.remarks)
	}
	s.remarks = remark.Tally{}
}

// repeats reports whether the current input has been counted before: by the core whose work is replayed,
// in the committed pieces of a step, or by the run before an edit. An actor's call is never repeated.
func (p *pipeline) repeats() bool {
	c := p.core
	inherited := p.duty != nil && !c.o.Merges && c.position <= p.duty.Takes
	return c.suppressed || ((inherited || c.Unfinished()) && !c.pieces.final)
}

// noteInput counts a record in t, which is the tally of the pipeline or of its shared timeline.
func (p *pipeline) noteInput(t *remark.Tally) {
	if !p.repeats() {
		t.Input++
	}
}

// noteIn counts an event of the current record in t.
func (p *pipeline) noteIn(t *remark.Tally, e *remark.Event) {
	if e.Confirms || !p.repeats() {
		e.Sender, e.Arrival = partition.Text(p.core.envelope.Key), p.core.envelope.Enqueued
		t.AddNewest(e)
	}
}

// noteRecord counts an event of the current record.
func (p *pipeline) noteRecord(e remark.Event) { p.noteIn(&p.remarks.Tally, &e) }

// noteRow counts an event of a row or a group.
func (p *pipeline) noteRow(e remark.Event, sender string) {
	if e.Sender = sender; e.Confirms || !p.repeats() {
		p.remarks.AddNewest(&e)
	}
}

// noteGroup counts an event of the node's stage.
func (n *node) noteGroup(e remark.Event) {
	n.pipeline.noteRow(e, cmp.Or(e.Sender, n.query.SenderOf(e.Group)))
}

// bindRemarks makes the pipeline's expressions report to the pipeline.
func (p *pipeline) bindRemarks() {
	p.eachEnv(func(env *sql.Env) { env.Remarks = func(e remark.Event) { p.noteRow(e, env.Sender()) } })
	for i := range p.others {
		p.others[i].env.Remarks = p.noteRecord
	}
	p.env.Remarks = func(e remark.Event) {
		switch s := p.shared; { // pipelines that share a timeline may also share this environment
		case s == nil:
			p.noteRecord(e)
		case s.follower < 0 || e.Confirms:
			p.noteIn(&s.remarks, &e)
		default:
			p.core.pipes[s.members[s.follower]].noteRecord(e)
		}
	}
}

// offTime reports whether noteTime may have something to count. It is small enough to be inlined.
func offTime(v windows.Verdict, event, arrival windows.Tick) bool {
	return v.Ruling != windows.Accepted || event > arrival+windows.Second
}

var rulingTexts = [...]string{
	windows.Accepted: "the record counts for a time in the future",
	windows.Adjusted: "the event time was adjusted",
	windows.Clamped:  "the event time was adjusted",
	windows.Dropped:  "the record was dropped",
	windows.Aside:    "the record went to the late topic",
}

// noteTime counts in t what the time policies have done to a record. ts is the time that they gave it.
func (p *pipeline) noteTime(t *remark.Tally, r *partition.Record, v windows.Verdict, event, arrival, ts windows.Tick) {
	if p.leavesToRepair(v) {
		return // markLate counts it
	}
	if slight(v, event, ts) {
		if p.leeway == nil {
			p.leeway = newLeeway(p.segment)
		}
		if p.leeway.allows(event, ts) {
			return
		}
	}
	e := remark.Event{Kind: remark.Ahead, Text: rulingTexts[v.Ruling], Value: windows.DatetimeOf(event), Span: event - arrival}
	switch {
	case v.Ruling == windows.Accepted:
		if e.Span <= windows.Minute {
			return // the device only delays its own rows a little
		}
	case v.Reason == windows.Early:
		e.Kind = remark.Early
	case p.chained():
		e.Kind, e.Span = remark.Stray, ts-event
	case v.IsLate && p.def.OnLate != "accept":
		e.Kind, e.Span = remark.Late, arrival-event
	default:
		e.Kind, e.Span = remark.OutOfOrder, ts-event
	}
	if v.IsLate && v.Ruling == windows.Adjusted && r.Header(device.HeaderGateway) != nil {
		e.Kind = remark.Backlog
	}
	p.noteIn(t, &e)
}
