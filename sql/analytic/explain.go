package analytic

import (
	"bytes"
	"fmt"

	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// maxExplained bounds the rows that Explain visits, because the partition waits for the answer.
const maxExplained = 1_000_000

// Explain implements [stage.Explainer]. It describes the rows that wait in the reorder buffer.
func (s *Stage) Explain(key []byte) (stage.Pending, bool, error) {
	pending, rows, visits := stage.Pending{Time: rowstore.Never}, 0, 0
	s.waiting.Each(func(_ int, row *stage.Row) bool {
		if key == nil || len(row.Key) == 0 || bytes.Equal(row.Key, key) {
			pending.Time = min(pending.Time, row.Time)
			rows++
		}
		visits++
		return visits < maxExplained
	})
	waiting := "1 row is"
	if rows != 1 {
		waiting = fmt.Sprintf("%d rows are", rows)
	}
	pending.Text = fmt.Sprintf("%s waiting for the watermark, because %s needs the rows in the order of their times.", waiting, s.calls[0].Text)
	return pending, rows > 0, s.waiting.Err()
}
