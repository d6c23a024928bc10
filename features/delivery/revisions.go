package delivery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sql"
)

// revisionAdvice returns what the user must know if a query with GRACE writes the sink's topic, or
// "" if there is nothing to say. Such a query writes a window's row again when late records arrive.
func (m *Manager) revisionAdvice(d *definition.Sink, kind string) string {
	queries := m.o.Node.QueriesInto(d.Topic)
	i := slices.IndexFunc(queries, func(q *sql.Query) bool { return q.Grace > 0 })
	if i < 0 || kind == definition.KindPostgres && len(d.Key) > 0 {
		return ""
	}
	cause := fmt.Sprintf("a query with GRACE writes topic %s, so a window's row is written again when late records arrive", d.Topic)
	if kind != definition.KindPostgres {
		return cause + "; this sink delivers every version of the row"
	}
	if key := queries[i].RowKey(); key != nil {
		return fmt.Sprintf("%s; add --key %s, so that the new version replaces the row in the table", cause, strings.Join(key, ","))
	}
	return cause + "; select System.Timestamp() and the GROUP BY expressions in the query, and name these columns with --key"
}
