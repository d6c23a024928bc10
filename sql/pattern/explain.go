package pattern

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// maxExplained bounds the rows that Explain visits, because the partition waits for the answer.
const maxExplained = 1_000_000

// Explain implements [stage.Explainer]. It describes one attempt, and the rows that wait in the reorder
// buffer. Without a key, the attempt belongs to the key with the first timer.
func (s *Stage) Explain(key []byte) (stage.Pending, bool, error) {
	e := s.keys.First()
	if key != nil {
		e = s.keys.Peek(key)
	}
	pending := stage.Pending{Time: rowstore.Never, NeedsInput: true}
	if e != nil && s.failure() == nil {
		pending = s.explainAttempt(e.Value.due())
	}
	oldest, rows, visits := rowstore.Never, 0, 0
	s.waiting.Each(func(_ int, row *stage.Row) bool {
		if key == nil || bytes.Equal(row.Key, key) {
			oldest = min(oldest, row.Time)
			rows++
		}
		visits++
		return visits < maxExplained
	})
	if rows > 0 {
		waiting := "1 row is"
		if rows > 1 {
			waiting = fmt.Sprintf("%d rows are", rows)
		}
		if pending.NeedsInput || oldest < pending.Time {
			pending.Time, pending.NeedsInput = oldest, false
		}
		pending.Text = strings.TrimSpace(pending.Text + " " + waiting + " waiting for the watermark, because the pattern needs the rows in the order of their times.")
	}
	return pending, pending.Text != "", s.failure()
}

func (s *Stage) explainAttempt(a *attempt) stage.Pending {
	wanted := make([]string, len(s.plan.Variables))
	for ways := a.ways; len(ways) > 0; {
		var w way
		w, ways = cutWay(ways)
		for _, next := range s.plan.Places[w.place].Next {
			variable := s.plan.Places[next].Variable
			wanted[variable] = s.plan.Variables[variable].Name
		}
	}
	names := strings.Join(slices.DeleteFunc(wanted, func(name string) bool { return name == "" }), " or ")
	format := "The latest partial match began at %s. Its next row must match %s, and the pattern must be complete before %s."
	if a.matched() {
		format = "The match that began at %s is complete, but can still grow by a row that matches %s before %s."
	}
	return stage.Pending{Time: s.deadline(a), NeedsInput: !a.matched(), Text: fmt.Sprintf(format, a.start, names, s.deadline(a))}
}
