package pattern

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Stage finds matches on one partition. It implements [stage.Stage].
//
// # Steps
//
//  1. Add puts a row into the reorder buffer.
//  2. Advance takes the rows that the watermark has passed, and the timers, in the order of time.
//  3. A row begins an attempt, and advances the other attempts of its key, from the newest to the
//     oldest. The attempt that exceeds a limit is dropped with all older attempts.
//  4. An attempt ends when it has no way left, or at its deadline. Its match gets the time of that
//     moment, because the watermark may have passed the match's last row long ago.
//
// Why the oldest attempts are dropped: the fate of an attempt then depends only on the rows since its
// start. If old attempts could crowd out new attempts, each would depend on its predecessors without
// end, and a rebuild from the bounded past would find other matches.
type Stage struct {
	plan *sql.Match
	out  stage.Output
	drop func(*stage.Row, string)
	work stage.Work

	waiting *rowstore.Reorder
	keys    *rowstore.Map[attempts]
	matcher *matcher

	ended  []attempt // with a match that is about to be emitted
	result stage.Row
}

// A Dropper is an output that wants to tell dropped matches from other failures. Drop then replaces Fail.
type Dropper interface {
	Drop(row *stage.Row, text string)
}

// workPerUnit is how much of the matcher's work makes one unit of [stage.Work], which costs about as
// much as a record.
const workPerUnit = 250

// New returns a stage without state. The environment belongs to the operator's node.
func New(plan *sql.Match, env *sql.Env, storage stage.Storage, out stage.Output) stage.Stage {
	s := &Stage{
		plan: plan, out: out, work: storage.Work,
		drop:    func(row *stage.Row, text string) { out.Fail(row, errkind.Other, text) },
		waiting: rowstore.NewReorder(storage.Part('r')), matcher: newMatcher(plan, env, storage.Remarks),
	}
	if d, ok := out.(Dropper); ok {
		s.drop = d.Drop
	}
	s.keys = rowstore.NewMap(storage.Part('a'), rowstore.Codec[attempts]{Append: appendAttempts, Decode: s.decodeAttempts, Size: sizeOfAttempts})
	return s
}

// Add implements [stage.Stage].
func (s *Stage) Add(_ int, row *stage.Row) error {
	s.waiting.Add(0, row)
	return s.waiting.Err()
}

// Advance implements [stage.Stage].
func (s *Stage) Advance(watermark windows.Tick) (err error) {
	for err == nil {
		timers := watermark
		if next := s.waiting.Oldest(); next < watermark {
			timers = next + 1 // a row at the deadline is too late for the attempt
		}
		if e, at := s.keys.Next(timers); e != nil {
			s.expire(e, at)
			err = s.finish(e, at, 0)
		} else if _, row := s.waiting.Next(watermark); row != nil {
			err = s.take(row)
		} else {
			return s.failure()
		}
	}
	return err
}

// take gives a row to the attempts of its key.
func (s *Stage) take(row *stage.Row) error {
	m, e := s.matcher, s.keys.Get(row.Key)
	if err := s.failure(); err != nil {
		return err
	}
	fresh, fits := m.begin(row)
	if e == nil && fresh.first == nil && fits && m.problem == "" { // the usual row needs no state
		return s.work.Done()
	}
	if e == nil {
		e, _ = s.keys.Open(row.Key)
	}
	s.expire(e, row.Time)
	all, at := append(e.Value, fresh), len(e.Value)
	for fits && at > 0 {
		at--
		fits = m.advance(&all[at])
	}
	if m.problem != "" {
		s.out.Fail(row, m.cause, m.problem)
	}
	if !fits {
		s.drop(row, s.droppedText(row, all[:at+1]))
		all = slices.Delete(all, 0, at+1)
	}
	for i := range all {
		if a := &all[i]; a.decided() && a.matched() {
			s.ended = append(s.ended, *a)
		}
	}
	e.Value = slices.DeleteFunc(all, func(a attempt) bool { return a.decided() })
	return s.finish(e, row.Time, m.used.work)
}

func (s *Stage) droppedText(row *stage.Row, dropped []attempt) string {
	what := fmt.Sprintf("the starting row at %s", dropped[0].start)
	if n := len(dropped); n > 1 {
		what = fmt.Sprintf("%d starting rows from %s to %s", n, dropped[0].start, dropped[n-1].start)
	}
	return fmt.Sprintf("MATCH_RECOGNIZE dropped any match of %s, because %s exceeded the limit of %s; "+
		"shorten LIMIT DURATION, or make the conditions in DEFINE stricter", what, s.plan.KeyText(row.Values), s.matcher.used.exceeded())
}

// deadline returns the first time that is too late for the rows of an attempt.
func (s *Stage) deadline(a *attempt) windows.Tick { return a.start + s.plan.Duration }

// expire ends the attempts of a key whose deadline has come.
func (s *Stage) expire(e *rowstore.Entry[attempts], now windows.Tick) {
	n := 0
	for ; n < len(e.Value) && s.deadline(&e.Value[n]) <= now; n++ {
		if e.Value[n].matched() {
			s.ended = append(s.ended, e.Value[n])
		}
	}
	e.Value = slices.Delete(e.Value, 0, n)
}

// finish sets the timer of a key, and then emits the matches that have ended and reports the work.
// The core may pause in those calls, so the entry must be complete before them.
func (s *Stage) finish(e *rowstore.Entry[attempts], now windows.Tick, work int) error {
	if len(e.Value) == 0 {
		s.keys.Delete(e)
	} else {
		s.keys.SetTimer(e, s.deadline(e.Value.due()))
	}
	err := s.failure()
	for i := 0; i < len(s.ended) && err == nil; i++ {
		err = s.emit(&s.ended[i], now)
	}
	clear(s.ended)
	s.ended = s.ended[:0]
	for ; work >= 0 && err == nil; work -= workPerUnit {
		err = s.work.Done()
	}
	return err
}

// emit emits the match of an attempt. The match has the identity and the keys of its starting row.
func (s *Stage) emit(a *attempt, now windows.Tick) error {
	row := &s.result
	if _, err := rowstore.DecodeRow(a.first, row); err != nil {
		return err
	}
	row.Time = now
	row.Values = append(row.Values, make([]windows.Value, s.plan.Columns-s.plan.Keys)...)
	match, _ := cutWay(a.match)
	row.Values = appendResults(row.Values, s.plan, match.registers)
	return s.out.Row(row)
}

func (s *Stage) failure() error { return cmp.Or(s.waiting.Err(), s.keys.Err()) }

// Due implements [stage.Stage].
func (s *Stage) Due(watermark windows.Tick) bool {
	return s.waiting.Oldest() < watermark || s.keys.Due(watermark)
}

// Save implements [stage.Stage].
func (s *Stage) Save(b windows.Batch) error { return cmp.Or(s.waiting.Save(b), s.keys.Save(b)) }

// Load implements [stage.Stage].
func (s *Stage) Load(from windows.State) error {
	return cmp.Or(s.waiting.Load(from), s.keys.Load(from))
}

// Release implements [stage.Stage].
func (s *Stage) Release() {
	s.waiting.Release()
	s.keys.Release()
}

// Size implements [stage.Stage]. Its entries are the waiting rows and the keys.
func (s *Stage) Size() stage.Size {
	size, waiting := s.keys.Size(), s.waiting.Size()
	size.Entries += waiting.Entries
	size.Memory += waiting.Memory
	size.Spilled += waiting.Spilled
	return size
}
