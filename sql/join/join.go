package join

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

const (
	left  = 0
	right = 1
)

// noKey is the key of a left row that cannot have a match. No tuple begins with this byte.
var noKey = []byte{0xff}

// Stage is a join of two streams. It implements stage.Stage and stage.Explainer.
//
// # Steps
//
//  1. Rows of both sides wait in one reorder buffer until the watermark passes them.
//  2. A released row is paired with the kept rows of the other side. It is the later row of each
//     pair, so the pairs come out in the order of time. The row is then kept, if a later row of the
//     other side can still match it.
//  3. In a left join, each left row has a deadline: the last time at which a match can come. When
//     the watermark passes the deadline, the stage searches the kept right rows for a match, newest
//     first, and emits the left row with NULLs if it finds none.
//
// Why not mark left rows when they match: the query that finds silent devices keeps only the
// unmatched rows of a self-join. With marks, every message would visit all earlier messages of its
// device within the bound. Here, a right row whose pairs WHERE would discard is only a witness. It
// is paired with nothing, and the search at a deadline ends at the first witness. A search also
// stays right when the limit of a hot key has cut pairs short.
type Stage struct {
	plan *sql.Join
	env  *sql.Env
	out  stage.Output
	work stage.Work

	buffer    *rowstore.Reorder
	kept      [2]*rowstore.Rows
	witnesses *rowstore.Rows
	// deadlines has a copy of each left row under its deadline. It is used only with anchors.
	// Without them, the deadlines are in the order of kept[left].
	deadlines *rowstore.Reorder
	usage     *rowstore.Map[usage]
	parts     []container

	// keep is for how long after its time a row of each side is needed. It is negative if the row
	// can match only earlier rows.
	keep      [2]windows.Tick
	watermark windows.Tick
	limit     cost // of a key in a period; tests lower it

	joined  stage.Row // the pair that is being compared or emitted
	arrival stage.Row // a changed copy of an arriving row
	values  []windows.Value
}

// container is what the parts of the state have in common.
type container interface {
	Save(windows.Batch) error
	Load(windows.State) error
	Release()
	Size() stage.Size
	Err() error
}

// New returns an empty join. The environment belongs to the join's node, and evaluates its condition.
func New(plan *sql.Join, env *sql.Env, storage stage.Storage, out stage.Output) stage.Stage {
	s := &Stage{
		plan: plan, env: env, out: out, work: storage.Work,
		buffer:    rowstore.NewReorder(storage.Part('b')),
		kept:      [2]*rowstore.Rows{rowstore.NewRows(storage.Part('l')), rowstore.NewRows(storage.Part('r'))},
		witnesses: rowstore.NewRows(storage.Part('w')),
		deadlines: rowstore.NewReorder(storage.Part('d')),
		usage:     rowstore.NewMap(storage.Part('u'), rowstore.Codec[usage]{Append: appendUsage, Decode: decodeUsage}),
		keep:      [2]windows.Tick{plan.Hi, -plan.Lo},
		watermark: windows.Unset,
		limit:     cost{MaxRows, MaxComparisons},
	}
	if plan.Left {
		wait := max(plan.Hi, 0)
		s.keep = [2]windows.Tick{wait, wait - plan.Lo}
	}
	s.parts = []container{s.buffer, s.kept[left], s.kept[right], s.witnesses, s.deadlines, s.usage}
	s.joined.Values = make([]windows.Value, plan.Columns[left]+plan.Columns[right])
	return s
}

// Add implements stage.Stage.
func (s *Stage) Add(side int, row *stage.Row) error {
	switch {
	case s.canMatch(side, row):
	case side == left && s.plan.Left:
		s.arrival = *row
		s.arrival.Key, row = noKey, &s.arrival
	default:
		return nil
	}
	if side == right { // a joined row has the record key of its left part
		s.arrival = *row
		s.arrival.RecordKey, row = nil, &s.arrival
	}
	s.buffer.Add(side, row)
	return s.buffer.Err()
}

// canMatch reports whether all keys of a row, and the other columns that a match needs, have values.
func (s *Stage) canMatch(side int, row *stage.Row) bool {
	for i := range s.plan.Keys {
		if row.Values[i].IsNull() {
			return false
		}
	}
	return side == right || !slices.ContainsFunc(s.plan.Required, func(i int) bool { return row.Values[i].IsNull() })
}

// isWitness reports whether WHERE discards all pairs that a right row is part of.
func (s *Stage) isWitness(row *stage.Row) bool {
	return slices.ContainsFunc(s.plan.Absent, func(i int) bool { return !row.Values[i].IsNull() })
}

// Advance implements stage.Stage.
func (s *Stage) Advance(watermark windows.Tick) error {
	if watermark <= s.watermark {
		return nil
	}
	s.watermark = watermark
	for {
		var err error
		// A row at the very time of a deadline is still a match, so rows go first.
		if arrival, deadline := s.buffer.Oldest(), s.nextDeadline(); min(arrival, deadline) >= watermark {
			break
		} else if arrival <= deadline {
			err = s.release()
		} else {
			err = s.settle(deadline)
		}
		if err == nil {
			err = s.work.Done()
		}
		if err != nil {
			return err
		}
	}
	s.expire()
	return s.err()
}

// release joins and keeps the first row of the reorder buffer.
func (s *Stage) release() error {
	side, encoded, ok := s.buffer.NextEncoded(s.watermark)
	if !ok {
		return s.err()
	}
	if !s.plan.Left && len(s.plan.Absent) == 0 && !s.kept[1-side].MayHave(encoded.Key()) {
		s.retain(side, encoded) // nothing needs the row's values yet
		return nil
	}
	row := s.buffer.Decode(encoded)
	if row == nil {
		return s.err()
	}
	if side == right && s.isWitness(row) {
		if s.plan.Condition == nil { // only its key and its time count
			row.Values = row.Values[:0]
		}
		s.witnesses.Append(row)
		return nil
	}
	if err := s.pair(side, row); err != nil {
		return err
	}
	s.retain(side, encoded)
	if side == left && s.plan.Left && len(s.plan.Anchors) > 0 {
		s.values = append(append(s.values[:0], row.Values...), windows.DatetimeOf(row.Time))
		s.arrival = *row
		s.arrival.Time, s.arrival.Values = s.deadline(row), s.values
		s.deadlines.Add(left, &s.arrival)
	}
	return nil
}

// retain keeps a released row if a later row of the other side can match it.
func (s *Stage) retain(side int, row rowstore.Encoded) {
	if s.keep[side] >= 0 {
		s.kept[side].AppendEncoded(row)
	}
}

// span returns the first and the last time of the right rows that can match a left row.
func (s *Stage) span(row *stage.Row) (from, to windows.Tick) {
	from, to = row.Time+s.plan.Lo, row.Time+s.plan.Hi
	for _, a := range s.plan.Anchors {
		t := &row.Values[a.Column]
		if t.IsNull() { // from the unmatched side of an earlier left join
			return row.Time + 1, row.Time
		}
		from, to = max(from, t.Datetime()+a.Lo), min(to, t.Datetime()+a.Hi)
	}
	return from, to
}

// deadline returns the time at which a left row comes out if it has no match.
func (s *Stage) deadline(row *stage.Row) windows.Tick {
	_, to := s.span(row)
	return max(to, row.Time)
}

// nextDeadline returns the first deadline of the released rows, or rowstore.Never.
func (s *Stage) nextDeadline() windows.Tick {
	switch {
	case !s.plan.Left:
		return rowstore.Never
	case len(s.plan.Anchors) > 0:
		return s.deadlines.Oldest()
	}
	return expiry(s.kept[left], s.keep[left])
}

// expiry returns the last time at which the oldest of some rows is needed, or rowstore.Never.
func expiry(rows *rowstore.Rows, keep windows.Tick) windows.Tick {
	t := rows.Oldest()
	if t == rowstore.Never {
		return t
	}
	return t + keep
}

// settle takes the left row with the first deadline, and emits it if it has no match.
func (s *Stage) settle(deadline windows.Tick) error {
	var row *stage.Row
	if len(s.plan.Anchors) == 0 {
		row, _ = s.kept[left].Next(rowstore.Never)
	} else if _, row = s.deadlines.Next(rowstore.Never); row != nil {
		last := len(row.Values) - 1
		row.Time, row.Values = row.Values[last].Datetime(), row.Values[:last]
	}
	if row == nil {
		return s.err()
	}
	if unmatched, err := s.unmatched(row, deadline); err != nil || !unmatched {
		return err
	}
	if err := s.err(); err != nil { // the search may have missed a match
		return err
	}
	s.alone(left, row, deadline)
	return s.out.Row(&s.joined)
}

// expire forgets the rows that nothing can match any more, and the usage of past periods.
func (s *Stage) expire() {
	drop := func(rows *rowstore.Rows, keep windows.Tick) {
		if expiry(rows, keep) < s.watermark {
			rows.Drop(s.watermark - keep)
		}
	}
	drop(s.kept[left], s.keep[left])
	drop(s.kept[right], s.keep[right])
	drop(s.witnesses, s.keep[right])
	for s.usage.Len() > 0 {
		e, _ := s.usage.Next(s.watermark)
		if e == nil {
			break
		}
		s.usage.Delete(e)
	}
}

// Due implements stage.Stage.
func (s *Stage) Due(watermark windows.Tick) bool {
	return watermark > min(s.buffer.Oldest(), s.deadlines.Oldest(), s.usage.Earliest(),
		expiry(s.kept[left], s.keep[left]), expiry(s.kept[right], s.keep[right]), expiry(s.witnesses, s.keep[right]))
}

func (s *Stage) err() error {
	for _, part := range s.parts {
		if err := part.Err(); err != nil {
			return err
		}
	}
	return nil
}

// Save implements stage.Stage.
func (s *Stage) Save(b windows.Batch) (err error) {
	for _, part := range s.parts {
		err = errors.Join(err, part.Save(b))
	}
	return err
}

// Load implements stage.Stage.
func (s *Stage) Load(state windows.State) error {
	for _, part := range s.parts {
		if err := part.Load(state); err != nil {
			return err
		}
	}
	return nil
}

// Release implements stage.Stage.
func (s *Stage) Release() {
	for _, part := range s.parts {
		part.Release()
	}
}

// Size implements stage.Stage.
func (s *Stage) Size() (total stage.Size) {
	for _, part := range s.parts {
		size := part.Size()
		total.Entries += size.Entries
		total.Memory += size.Memory
		total.Spilled += size.Spilled
	}
	return total
}
