package streams

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
)

// movedRows is the warning for an edit for which movesRows holds.
const movedRows = "the edit changes when a session or the wait of a left join ends, so the records that are waiting at the switch may be missing or counted twice; " +
	"to avoid that, give the changed query a new pipeline and topic, and start it with --from"

// movesRows reports whether an edit can give the row of the same records another time. The two runs divide
// their rows by time, so neither writes a session whose end moves from after the switch time to before it.
func (rn *Runner) movesRows(old, next *pipelines.Definition) bool {
	before, _ := rn.topicsOf(old) // a definition that does not compile has no queries
	after, _ := rn.topicsOf(next)
	return slices.ContainsFunc(before.plans[0], func(q *sql.Query) bool {
		ends := endsOfWaits(q)
		follows := func(n *sql.Query) bool { return n.Into == q.Into }
		keeps := func(n *sql.Query) bool { return follows(n) && slices.Equal(endsOfWaits(n), ends) }
		return ends != nil && slices.ContainsFunc(after.plans[0], follows) && !slices.ContainsFunc(after.plans[0], keeps)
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
