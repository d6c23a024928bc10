package reach

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
)

// MovedRowsWarning is the warning for an edit for which [MovesRows] holds.
const MovedRowsWarning = "the edit changes when a session or the wait of a left join ends, so the records that are waiting at the switch may be missing or counted twice; " +
	"to avoid that, give the changed query a new pipeline and topic, and start it with --from"

// MovesRows reports whether an edit can give the row of the same records another time. The two runs divide
// their rows by time, so neither writes a session whose end moves from after the switch time to before it.
func MovesRows(old, next []*sql.Query) bool {
	return slices.ContainsFunc(old, func(q *sql.Query) bool {
		ends := endsOfWaits(q)
		follows := func(n *sql.Query) bool { return n.Into == q.Into }
		keeps := func(n *sql.Query) bool { return follows(n) && slices.Equal(endsOfWaits(n), ends) }
		return ends != nil && slices.ContainsFunc(next, follows) && !slices.ContainsFunc(next, keeps)
	})
}

// endsOfWaits describes what decides the times of a query's sessions and unmatched rows.
func endsOfWaits(q *sql.Query) (texts []string) {
	for _, n := range q.Nodes() {
		switch op := n.Operator.(type) {
		case *sql.Join:
			if op.Left {
				texts = append(texts, fmt.Sprint(int64(op.Hi)))
			}
		case sql.Session:
			texts = append(texts, fmt.Sprint(op))
			for _, input := range n.Nodes() {
				texts = append(texts, fmt.Sprint(input.Timestamp, input.Where, input.Keys))
			}
		}
	}
	return texts
}
