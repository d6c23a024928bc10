package actor

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// maxKey bounds the tuple of a key.
const maxKey = 1 << 10

// deliver makes the call for a row, or for a timer that the row stands for. s.instance is the actor
// before the call, without that timer. An outdated row becomes a dead letter: see admit.
func (s *Stage) deliver(t *Table, row *stage.Row, timerName string, outdated bool) (err error) {
	if err := t.Err(); err != nil {
		return err
	}
	if s.keys, err = s.op.DecodeKey(row.Key, s.keys); err != nil {
		return errRecord
	}
	s.host.Begin()
	defer s.host.End()
	s.out.Time, s.out.Offset, s.out.RecordKey = row.Time, row.Offset, s.op.AppendRecordKey(s.out.RecordKey[:0], s.keys)
	if failure := s.run(t, row, timerName, outdated); failure != nil {
		s.fail(failure)
		since := s.instance.since
		t.read(row.Key, &s.instance)
		s.instance.since = since
		s.instance.clearTimer(timerName)
	} else if err := s.emit(row.ID); err != nil {
		return err
	}
	if s.host.Table() == nil {
		return nil
	}
	if timerName == "" {
		s.instance.lastRow, t.progress.Last, t.moved = row.Time, s.position, true
	}
	keys := keysOf(t).Len()
	if t.put(row.Key, &s.instance); timerName == "" {
		s.watchGrowth(t, row, keys)
	}
	return t.Err()
}

// run calls the actor, and applies the outcome to s.instance. The error is that of the call.
func (s *Stage) run(t *Table, row *stage.Row, timerName string, outdated bool) error {
	in, d := &s.instance, &s.details
	d.Key, d.State, d.Timer, d.Row = selfKey(s.keys), in.state, timerName, windows.Value{}
	if timerName == "" {
		d.Row = row.Values[0]
		if s.op.Timed {
			d.Time = row.Values[3]
		}
	}
	if outdated {
		return errors.New("the row is from a deleted device, and the key now has the state of a new device with the same ID")
	}
	if len(row.Key) > maxKey {
		return fmt.Errorf("the key has %d bytes, and the limit is %d; use a shorter key in PARTITION BY", len(row.Key), maxKey)
	}
	s.call = sql.UserCall{Clock: row.Time, Seed: row.ID, Row: row.ID, Actor: d}
	if err := s.host.Call(&s.call); err != nil {
		return err
	}
	if d.Outcome.Returned {
		s.report(remark.IgnoredResult)
	}
	in.state = d.Outcome.State
	for _, c := range d.Outcome.Timers {
		if c.Delay == 0 {
			in.clearTimer(c.Name)
			continue
		}
		if in.setTimer(timer{row.Time + c.Delay, c.Name, timerName != "" && row.Time >= t.inputEnd}); len(in.timers) > sql.MaxActorTimers {
			return fmt.Errorf("the actor has more than %d timers; reuse their names, or clear the timers that it no longer needs", sql.MaxActorTimers)
		}
	}
	return nil
}

// report counts a remark about the current call.
func (s *Stage) report(kind remark.Kind) {
	handler := "onMessage of "
	if s.details.Timer != "" {
		handler = "onTimer of "
	}
	s.storage.Remarks.Report(remark.Event{Kind: kind, Text: handler + s.op.Function.String(), Sender: string(s.out.RecordKey)})
}

func (s *Stage) emit(id uint64) error {
	for i, record := range s.details.Outcome.Rows {
		// Later stages keep rows with equal times and offsets in the order in which they were emitted.
		s.out.Offset, s.out.ID, s.out.Values[len(s.out.Values)-1] = 0, stage.MixID(id, uint64(i)), record
		if err := s.host.Emit(&s.out); err != nil {
			return err
		}
	}
	return nil
}

// fail makes a dead letter of the current row or timer.
func (s *Stage) fail(failure error) {
	d := &s.details
	handler, input := "onMessage", d.Row
	if d.Timer != "" {
		handler = fmt.Sprintf("the timer %q", d.Timer)
		input = windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "timer", Value: windows.StringOf(d.Timer)}}})
	}
	s.out.RecordKey = s.out.RecordKey[:min(len(s.out.RecordKey), maxKey)]
	s.host.Fail(&s.out, jsontext.AppendValue(nil, &input), fmt.Sprintf("%s of %s failed for the key %.200s: %v", handler, s.op.Function, jsontext.AppendValue(nil, &d.Key), failure))
}

// growth notices keys that never repeat, such as message IDs, by how the table grows over some events.
type growth struct{ events, bytes, keysBefore int }

// The table is judged after growthRows rows, and whenever new keys have had growthBytes.
const (
	growthRows  = 2000
	growthBytes = 16 << 20
)

// watchGrowth follows the call for a row, before which the table had a number of keys.
func (s *Stage) watchGrowth(t *Table, row *stage.Row, keysBefore int) {
	if t.ttl > 0 || len(s.op.Keys) == 1 && s.op.Device == 0 { // those keys end by themselves
		return
	}
	if s.allRows.count(keysBefore, 0); s.allRows.events >= growthRows {
		s.judge(t, &s.allRows)
	}
	if keysOf(t).Len() > keysBefore {
		if s.newKeys.count(keysBefore, len(row.Key)+len(s.instance.state)); s.newKeys.bytes >= growthBytes {
			s.judge(t, &s.newKeys)
		}
	}
}

func (g *growth) count(keysBefore, bytes int) {
	if g.events == 0 {
		g.keysBefore = keysBefore
	}
	g.events, g.bytes = g.events+1, g.bytes+bytes
}

// judge makes a remark if most of the events have left a key behind.
func (s *Stage) judge(t *Table, g *growth) {
	if added := keysOf(t).Len() - g.keysBefore; added > g.events/2 {
		text := s.op.Function.String() + " with PARTITION BY " + strings.Join(s.op.Keys, ", ")
		s.storage.Remarks.Report(remark.Event{Kind: remark.NewKey, Count: int64(added), Text: text, Value: s.details.Key})
		s.allRows, s.newKeys = growth{}, growth{} // so that no key counts twice
	}
	*g = growth{}
}
