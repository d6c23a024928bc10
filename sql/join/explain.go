package join

import (
	"bytes"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// maxExplained bounds the rows that Explain visits, because the partition waits for the answer.
const maxExplained = 1_000_000

// inquiry is one call of Explain.
type inquiry struct {
	*Stage
	key    []byte
	visits int
	// buffered are the right rows in the reorder buffer, encoded, by their keys.
	buffered map[string][][]byte

	waiting  int
	first    stage.Pending
	since    windows.Tick
	from, to windows.Tick
}

// Explain implements stage.Explainer. It describes the left rows that have no match so far.
func (s *Stage) Explain(key []byte) (stage.Pending, bool, error) {
	if !s.plan.Left {
		return stage.Pending{}, false, nil
	}
	if s.plan.Keys == 0 {
		key = nil
	}
	q := &inquiry{Stage: s, key: key, buffered: map[string][][]byte{}}
	var unreleased [][]byte
	s.buffer.Each(func(side int, row *stage.Row) bool {
		switch {
		case key != nil && !bytes.Equal(row.Key, key):
		case side == left:
			unreleased = append(unreleased, rowstore.AppendRow(nil, row))
		default:
			q.buffered[string(row.Key)] = append(q.buffered[string(row.Key)], rowstore.AppendRow(nil, row))
		}
		return q.visit()
	})
	if rows := s.kept[left]; key != nil {
		rows.Scan(key, windows.Unset, rowstore.Never-1, func(_ rowstore.Ref, row *stage.Row) bool { return q.consider(row) })
	} else {
		for ref := rows.First(); ref < rows.End() && q.consider(rows.At(ref)); ref++ {
		}
	}
	var row stage.Row
	for _, b := range unreleased {
		if _, err := rowstore.DecodeRow(b, &row); err != nil {
			return stage.Pending{}, false, err
		}
		q.consider(&row)
	}
	if err := s.err(); err != nil || q.waiting == 0 {
		return stage.Pending{}, false, err
	}
	q.first.Text = q.text()
	return q.first, true, nil
}

func (q *inquiry) visit() bool {
	q.visits++
	return q.visits <= maxExplained
}

// consider counts a left row if it is still waiting, and reports whether the inquiry may go on.
func (q *inquiry) consider(row *stage.Row) bool {
	if row == nil || !q.visit() {
		return false
	}
	if deadline := q.deadline(row); deadline >= q.watermark && !q.matched(row) {
		if q.waiting++; q.waiting == 1 || deadline < q.first.Time {
			q.first.Time, q.since = deadline, row.Time
			q.from, q.to = q.span(row)
		}
	}
	return true
}

// matched reports whether a match of a left row has arrived, or the search for it had to stop.
func (q *inquiry) matched(row *stage.Row) (found bool) {
	from, to := q.span(row)
	counts, remarks := q.env.Counts, q.env.Remarks
	q.env.Remarks = nil
	defer func() { q.env.Counts, q.env.Remarks = counts, remarks }()
	try := func(_ rowstore.Ref, other *stage.Row) bool {
		if found = !q.visit(); !found && other.Time >= from && other.Time <= to {
			q.join(row, other)
			found = q.holds(&meter{}, false)
		}
		return !found
	}
	for _, others := range [...]*rowstore.Rows{q.witnesses, q.kept[right]} {
		if !found {
			others.ScanBack(row.Key, from, to, try)
		}
	}
	var other stage.Row
	for _, b := range q.buffered[string(row.Key)] {
		if _, err := rowstore.DecodeRow(b, &other); found || err != nil || !try(0, &other) {
			break
		}
	}
	return found
}

func (q *inquiry) text() string {
	text := fmt.Sprintf("A left row from %s has no match so far. ", q.since)
	if q.from <= q.to {
		text += fmt.Sprintf("Unless a matching right row with a time from %s to %s arrives, the", q.from, q.to)
	} else {
		text += "The"
	}
	text += " left row is written with NULL for the right side."
	switch {
	case q.visits > maxExplained:
		text += " The join holds too many rows to examine all of them."
	case q.waiting == 2:
		text += " One more left row is waiting."
	case q.waiting > 2:
		text += fmt.Sprintf(" %d more left rows are waiting.", q.waiting-1)
	}
	return text
}
