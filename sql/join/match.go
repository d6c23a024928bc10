package join

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// pair emits the pairs of a released row with the kept rows of the other side, oldest first.
func (s *Stage) pair(side int, row *stage.Row) (err error) {
	others := s.kept[1-side]
	if others.Len() == 0 || isNoKey(row.Key) {
		return nil
	}
	from, to := row.Time-s.plan.Hi, row.Time-s.plan.Lo
	if side == left {
		from, to = s.span(row)
	}
	m := meter{stage: s, side: side, row: row, now: row.Time}
	others.Scan(row.Key, from, to, func(_ rowstore.Ref, other *stage.Row) bool {
		if err = s.work.Done(); err != nil || !m.compare(other) || !m.mayEmit() {
			return false
		}
		l, r := row, other
		if side == right {
			l, r = other, row
		}
		if side == right && len(s.plan.Anchors) > 0 {
			if from, to := s.span(l); r.Time < from || r.Time > to {
				return true
			}
		}
		s.join(l, r)
		if s.holds(&m, true) {
			m.emit()
			s.joined.Origin, s.joined.Offset = row.Origin, row.Offset
			err = s.out.Row(&s.joined)
		}
		return err == nil
	})
	m.finish()
	return err
}

// unmatched reports whether a left row has no match. A row whose search exceeds the limit of its key
// does not count as unmatched.
func (s *Stage) unmatched(row *stage.Row, deadline windows.Tick) (_ bool, err error) {
	if isNoKey(row.Key) {
		return true, nil
	}
	from, to := s.span(row)
	m := meter{stage: s, side: left, row: row, now: deadline}
	found := false
	for _, others := range [...]*rowstore.Rows{s.witnesses, s.kept[right]} {
		if found || err != nil {
			break
		}
		others.ScanBack(row.Key, from, to, func(_ rowstore.Ref, other *stage.Row) bool {
			if found = s.plan.Condition == nil || !m.compare(other); !found {
				s.join(row, other)
				found = s.holds(&m, others == s.witnesses) // pair has reported the errors of the other rows
				err = s.work.Done()
			}
			return !found && err == nil
		})
	}
	m.finish()
	return !found, err
}

func isNoKey(key []byte) bool { return len(key) > 0 && key[0] == noKey[0] }

// join makes the joined row of a pair.
func (s *Stage) join(l, r *stage.Row) {
	j := &s.joined
	j.Time, j.ID, j.RecordKey = max(l.Time, r.Time), stage.MixID(l.ID, r.ID), l.RecordKey
	j.Origin, j.Offset = l.Origin, l.Offset
	copy(j.Values, l.Values)
	copy(j.Values[s.plan.Columns[left]:], r.Values)
}

// alone makes the joined row of one row, with NULL for the other side.
func (s *Stage) alone(side int, row *stage.Row, at windows.Tick) {
	j := &s.joined
	j.Time, j.ID, j.RecordKey, j.Origin, j.Offset = at, row.ID, row.RecordKey, row.Origin, row.Offset
	clear(j.Values)
	copy(j.Values[side*s.plan.Columns[left]:], row.Values)
}

// holds evaluates the condition for the joined row. A condition that fails is false. If report is
// set, the first such failure of the meter's row becomes a dead letter.
func (s *Stage) holds(m *meter, report bool) bool {
	if s.plan.Condition == nil {
		return true
	}
	j := &s.joined
	s.env.SetRow(j.Values, j.Time, j.RecordKey)
	s.env.RowID, s.env.RowOrigin, s.env.RowOffset = j.ID, j.Origin, j.Offset
	matches, work := s.plan.Matches(s.env)
	m.spent.comparisons += int64(work / workPerComparison)
	if len(s.env.Errors) > 0 && report && !m.failed {
		m.failed = true
		first := &s.env.Errors[0]
		s.out.Fail(j, first.Kind, "the condition of the JOIN failed, so these two rows do not match: "+first.Error())
	}
	return matches
}
