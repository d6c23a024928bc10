package actor

import (
	"bytes"
	"cmp"
	"fmt"
	"math"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Host is what a [Stage] needs from its pipeline.
type Host interface {
	// Table returns nil while the stage must not call the actor, as in a replay. The stage then drops the
	// rows that the watermark passes.
	Table() *Table
	// Span says that the stage handles the rows and timers in (after, until]. Other runs of an edited
	// pipeline handle the rest.
	Span() (after, until windows.Tick)
	// Drains reports whether the next run takes none of this stage's rows, so that the rows after the span
	// get the span's last instant. complete says that no further row can come, so no row needs to wait.
	Drains() (drains, complete bool)
	// Repeated is told of a row that is dropped because its position is not after that of the table.
	Repeated(*stage.Row)
	// Deleted reports whether the device that had an ID at an offset of the device log is gone. For the
	// offset -1, it reports whether no device has the ID now.
	Deleted(device string, offset int64) (bool, error)
	// Sent returns the offsets of the device log at which the sender of a new row was created, and at which it
	// sent the row. An offset is 0 if it is unknown.
	Sent(*stage.Row) (created, sent int64)

	// Begin and End enclose everything that one row or timer causes. The host must not commit in between.
	// If Table turns nil in between, the host has given up the call, and takes back its output.
	Begin()
	End()
	// Call fills in the call's Function and Log, and runs the call.
	Call(*sql.UserCall) error
	Emit(*stage.Row) error
	// Fail writes a dead letter.
	Fail(row *stage.Row, payload []byte, text string)
}

// Stage gives rows and timers to the actors of one partition in the order of time. A timer fires after the
// rows of its own instant, and timers of one instant fire in the order of their keys and names.
type Stage struct {
	op      *sql.Actor
	host    Host
	storage stage.Storage

	waiting   *rowstore.Reorder
	position  Position     // of the row that left waiting last
	passed    windows.Tick // the newest watermark
	firing    windows.Tick // see Firing
	drained   bool         // see Drained
	deletions deletions
	allRows   growth
	newKeys   growth

	// Scratch space.
	kept     [4]windows.Value
	instance instance
	keys     []windows.Value
	call     sql.UserCall
	details  sql.ActorCall
	out      stage.Row
}

// New returns a stage without waiting rows.
func New(op *sql.Actor, storage stage.Storage, host Host) *Stage {
	s := &Stage{op: op, host: host, storage: storage, waiting: rowstore.NewReorder(storage.Part('r')), passed: windows.Unset, firing: rowstore.Never}
	s.waiting.PoolRecords()
	s.out.Values = make([]windows.Value, len(op.Keys)+2)
	if op.Timed {
		s.out.Values = append(s.out.Values, windows.Value{})
	}
	return s
}

// Add implements stage.Stage.
func (s *Stage) Add(_ int, row *stage.Row) error {
	created, sent := s.host.Sent(row)
	s.kept = [4]windows.Value{row.Values[len(s.op.Keys)], windows.BigintOf(created), windows.BigintOf(sent)}
	kept := stage.Row{Time: row.Time, Origin: row.Origin, Offset: row.Offset, ID: row.ID, Key: row.Key, Values: s.kept[:3]}
	if s.op.Timed {
		kept.Values = append(kept.Values, row.Values[len(s.op.Keys)+1])
	}
	s.waiting.Add(messageSide, &kept)
	s.deletions.note(&kept)
	return s.waiting.Err()
}

// Advance implements stage.Stage.
func (s *Stage) Advance(watermark windows.Tick) error {
	drains, complete := s.host.Drains()
	if drains {
		_, until := s.host.Span()
		if complete && s.host.Table() != nil {
			watermark = max(watermark, until+1)
		}
		drains = watermark > until
	}
	s.passed = max(s.passed, watermark)
	s.deletions.expire(watermark)
	release := watermark
	if s.op.Immediate || drains {
		release = rowstore.Never
	}
	for {
		side, encoded, ok := s.waiting.NextEncoded(release)
		if !ok {
			break
		}
		if s.host.Table() != nil {
			if err := s.take(side, s.waiting.Decode(encoded)); err != nil {
				return err
			}
		}
		if err := s.storage.Work.Done(); err != nil {
			return err
		}
	}
	err := cmp.Or(s.waiting.Err(), s.fireTimers(watermark))
	s.drained = drains && s.host.Table() != nil
	return err
}

// Drained reports whether the actor has had all rows and timers of the span: see [Host.Drains]. It is not
// saved. After a recovery, the stage drains again, and the table's position drops the repeated rows.
func (s *Stage) Drained() bool { return s.drained }

// take handles a row whose turn has come. The row is nil if it could not be read.
func (s *Stage) take(side int, row *stage.Row) error {
	if row == nil {
		return s.waiting.Err()
	}
	after, until := s.host.Span()
	place := row
	if drains, _ := s.host.Drains(); drains && row.Time > until {
		// Such rows keep their order, and come after all rows that really have the last instant.
		place = &stage.Row{Time: until, Origin: math.MaxInt32, Offset: int64(row.Time)}
		row.Time = until
	}
	s.position = s.position.next(place)
	if row.Time <= after || row.Time > until {
		return nil
	}
	if err := s.fireTimers(row.Time); err != nil {
		return err
	}
	t := s.host.Table()
	switch {
	case t == nil:
		return nil
	case t.progress.covers(row.Key, s.position):
		s.host.Repeated(row)
		return nil
	case side == deletionSide:
		return s.endDevice(t, row)
	}
	outdated, err := s.admit(t, row)
	if err != nil {
		return err
	}
	return s.deliver(t, row, "", outdated)
}

// timerLimit returns the time before which timers are due at a watermark.
func (s *Stage) timerLimit(watermark windows.Tick) windows.Tick {
	if _, until := s.host.Span(); until < watermark {
		return until + 1
	}
	return watermark
}

// fireTimers fires the timers before a time, including those that they set.
func (s *Stage) fireTimers(before windows.Tick) error {
	defer func() { s.firing = rowstore.Never }()
	for t := s.host.Table(); t != nil; t = s.host.Table() {
		key, first, due := t.nextDue(s.timerLimit(before), &s.instance)
		switch {
		case key == nil:
			return t.Err()
		case !due:
		case first.name == "":
			s.host.Begin()
			t.put(key, &instance{})
			s.host.End()
		default:
			s.firing = first.at
			s.instance.clearTimer(first.name)
			id := stage.MixID(stage.MixID(stage.Hash(key), stage.Hash([]byte(first.name))), uint64(first.at))
			if err := s.deliver(t, &stage.Row{Time: first.at, Offset: -1, ID: id, Key: key}, first.name, false); err != nil {
				return err
			}
		}
		if err := s.storage.Work.Done(); err != nil {
			return err
		}
	}
	return nil
}

// Firing returns the time of the current timer while the stage fires timers, and otherwise rowstore.Never.
func (s *Stage) Firing() windows.Tick { return s.firing }

// Due implements stage.Stage. The end of the span is due as well, because the next run waits for it.
func (s *Stage) Due(watermark windows.Tick) bool {
	if _, until := s.host.Span(); s.waiting.Oldest() < watermark || s.passed <= until && until < watermark {
		return true
	}
	t := s.host.Table()
	_, complete := s.host.Drains()
	return t != nil && ((complete && !s.drained) || keysOf(t).Due(s.timerLimit(watermark)))
}

// Save implements stage.Stage.
func (s *Stage) Save(b windows.Batch) error { return s.waiting.Save(b) }

// Load implements stage.Stage.
func (s *Stage) Load(state windows.State) error { return s.waiting.Load(state) }

// Release implements stage.Stage.
func (s *Stage) Release() { s.waiting.Release() }

// Size implements stage.Stage. It leaves out the table, which no replay has to rebuild.
func (s *Stage) Size() stage.Size { return s.waiting.Size() }

// Explain implements stage.Explainer.
func (s *Stage) Explain(key []byte) (stage.Pending, bool, error) {
	next, rows := stage.Pending{Time: rowstore.Never}, 0
	s.waiting.Each(func(side int, row *stage.Row) bool {
		if side == messageSide && (key == nil || bytes.Equal(key, row.Key)) {
			next.Time, rows = min(next.Time, row.Time), rows+1
		}
		return true
	})
	next.Text = fmt.Sprintf("The actor gets its rows in the order of time, so they wait for the watermark. Rows waiting: %d.", rows)
	t := s.host.Table()
	if t == nil {
		return next, rows > 0, s.waiting.Err()
	}
	var in instance
	if key == nil && rows == 0 && t.HasTimers() {
		next = stage.Pending{Time: keysOf(t).Earliest(), Text: `No row is waiting, but timers may be set. "gemello pipeline state" lists them.`}
	} else if t.read(key, &in) && len(in.timers) > 0 && in.timers[0].at < next.Time {
		next = stage.Pending{Time: in.timers[0].at, Text: fmt.Sprintf("The timer %q is set, and may emit a row.", in.timers[0].name)}
	}
	return next, next.Time != rowstore.Never, cmp.Or(s.waiting.Err(), t.Err())
}
