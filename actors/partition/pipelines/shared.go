package pipelines

import (
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// shared are pipelines that have one timeline, so that a record need not visit each of them.
//
// Every record of the partition moves the clocks of every pipeline, also those whose WHERE
// drops it. But of pipelines with the same policies and TIMESTAMP BY, clocks that are equal
// once are equal forever: it is enough to move them once.
//
// # Steps
//
//  1. admit gives the record its time, and moves the timeline of all.
//  2. It marks who has something to do with the record: pipelines that ask for one of its
//     values (sql.Lookup) or whose WHERE can't be looked up, and those with a window that the
//     watermark has passed.
//  3. They are visited by name, together with the pipelines that share with nobody: follow
//     does what the steps of apply do after the timeline.
//
// # Example
//
// 1,000 pipelines count the records of a site each, by the minute. A record of s7 at 12:00:59
// moves the one timeline and visits the pipeline of s7. The first one after 12:01 visits all
// that have a window open.
//
// # Invariants
//
//   - Who shares with whom shows in nothing: rows, journal, checkpoints and saved state are
//     those that each pipeline alone would have.
//   - A pipeline that is left out has no row due, and would have dropped the record without an
//     error. Its operator lags behind with the watermark, which matters to late records alone.
//     There are none: those with a timeline a key, or that accept late records, don't share.
//   - What happens to one pipeline, such as a suspension, parts all first.
//
// Why not hand over batches, pipeline by pipeline: where a thousand pipelines want a record in a
// thousand each, a commit has one or two for each of them, and rows would come in another order.
type shared struct {
	core     *Core
	lead     *pipeline // one of them, which reads the times of records
	timeline *windows.Timeline
	members  []int // among the core's pipelines
	hides    bool  // the payload's deviceId
	lookup   *sql.Lookup
	figures  partition.PipelineFigures // of each of them since they share
	remarks  remark.Tally              // of each of them since handOutRemarks

	next []windows.Tick // by member: last instant of its earliest window with rows, or less
	due  windows.Tick   // the least of them, or less

	// The record at hand.
	before    windows.Clocks
	event, ts windows.Tick
	verdict   windows.Verdict
	fate      fate
	follower  int  // place of the pipeline that evaluates the record; -1: admit does
	faulty    bool // TIMESTAMP BY has errors, which each pipeline reports in its own words
}

// fate is what the timeline has made of a record.
type fate uint8

const (
	counted fate = iota // for the clocks alone
	taken
	aside   // it goes to the late topic, or is left to a repair
	untimed // TIMESTAMP BY gives no time
	skipped // it corrects an earlier row
)

// admit gives a record or event its time, and marks whom to visit.
func (s *shared) admit(r *partition.Record) {
	s.begin(r)
	s.figures.In++
	if s.core.other && s.hides {
		s.figures.OtherDevice++
	}
	p := s.lead
	p.noteInput(&s.remarks)
	s.follower = -1
	arrival, timed := p.arrival(r), true
	s.event, s.faulty = arrival, false
	if p.skipsRow() {
		s.fate = skipped
		s.timeline.Advance(arrival)
		s.markAll()
		return
	}
	if p.query.Timestamp != nil {
		p.env.Reset(&s.core.envelope)
		s.event, timed = p.query.EventTime(p.env)
		s.faulty = len(p.env.Errors) > 0
	}
	if !timed {
		s.fate = untimed
		s.timeline.Advance(arrival)
		s.markAll()
		return
	}
	s.ts, s.verdict = s.timeline.Admit(nil, s.event, arrival)
	count(&s.figures, r, s.verdict)
	if offTime(s.verdict, s.event, arrival) && !slight(s.verdict, s.event, s.ts) {
		p.noteTime(&s.remarks, r, s.verdict, s.event, arrival, s.ts)
	}
	if len(s.core.watches) > 0 {
		s.core.sample(p, r, s.event, arrival, s.verdict)
	}
	switch {
	case s.verdict.Processed():
		s.fate = taken
	case s.verdict.Ruling == windows.Aside:
		s.fate = aside
	default:
		s.fate = counted
		s.figures.Dropped++
	}
	switch {
	case s.fate == aside || s.fate == taken && s.faulty:
		s.markAll()
		return
	case s.fate == taken:
		visits, accepted := s.core.sharing.visits, s.core.sharing.accepted
		for _, i := range s.lookup.Rest() {
			visits.add(i)
		}
		s.lookup.Find(func(i int, accepts bool) {
			visits.add(i)
			if accepts {
				accepted.add(i)
			}
		})
	}
	s.markDue()
}

// pass lets a record or event count for the clocks alone.
func (s *shared) pass(r *partition.Record) {
	s.begin(r)
	s.fate = counted
	s.timeline.Advance(s.lead.arrival(r))
	s.markDue()
}

// begin notes the clocks before a record.
func (s *shared) begin(r *partition.Record) {
	if r.Event <= 1 {
		s.lead.readClocks(&s.before)
	}
}

func (s *shared) markAll() {
	for _, i := range s.members {
		s.core.sharing.visits.add(i)
	}
}

// markDue marks the pipelines with a window that the watermark has passed.
func (s *shared) markDue() {
	w := s.timeline.Watermark(nil)
	if s.due >= w {
		return
	}
	s.due = math.MaxInt64
	for i, next := range s.next {
		if next < w {
			s.core.sharing.visits.add(s.members[i])
		} else {
			s.due = min(s.due, next)
		}
	}
}

// follow does for one of the pipelines what is left of a record.
func (p *pipeline) follow(r *partition.Record, accepted bool) error {
	s := p.shared
	s.follower = p.place
	p.figures.Work++
	if s.fate != counted {
		p.env.Reset(&p.core.envelope)
		if s.faulty {
			p.query.EventTime(p.env)
		}
	}
	var err error
	switch s.fate {
	case untimed:
		p.untimed(r)
	case aside:
		p.leaveOut(r, s.verdict, s.event, s.ts)
	case skipped:
		p.skipRow(r)
	case taken:
		if slight(s.verdict, s.event, s.ts) { // whether that matters depends on the pipeline's windows
			p.noteTime(&p.remarks.Tally, r, s.verdict, s.event, p.arrival(r), s.ts)
		}
		if s.lead.def.Repair > 0 {
			p.markOrphan(s.ts)
		}
		p.env.Timestamp = s.ts
		if accepted && p.core.inspects {
			p.inspectSeries()
		}
		switch {
		case accepted && p.direct == nil:
			err = p.project(r)
		case accepted:
			err = p.add(r, nil, s.event, s.ts, &s.before)
		case p.query.Applies():
			err = p.takeEach(r, nil, s.event, s.ts, &s.before)
		default:
			err = p.take(r, nil, s.event, s.ts, &s.before)
		}
	}
	if err == nil {
		err = p.fire(nil)
	}
	s.note(p)
	return err
}

// note records when a pipeline has rows next. A query without operators has only scheduled stages,
// and other queries do not share (see likeness).
func (s *shared) note(p *pipeline) {
	next := windows.Tick(math.MaxInt64)
	for _, st := range p.scheduled {
		next = min(next, st.Next())
	}
	s.next[p.place], s.due = next, min(s.due, next)
}
