package delivery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sql"
)

// revisionAdvice returns what the user must know if a query with GRACE writes the sink's topic, or
// "" if there is nothing to say. Such a query writes a window's row again when late records arrive.
func (m *Manager) revisionAdvice(d *definition.Sink, kind string) string {
	queries := m.o.Node.Catalog.QueriesInto(d.Topic)
	i := slices.IndexFunc(queries, func(q *sql.Query) bool { return q.Grace > 0 })
	if i < 0 || followsVersions(d, kind) {
		return ""
	}

	advice := cmp.Or(versionAdvice(kind, queries[i]), "this sink delivers every version of the row")
	return fmt.Sprintf("a query with GRACE writes topic %s, so a window's row is written again when late records arrive; %s", d.Topic, advice)
}

// followsVersions reports whether the destination of a sink can tell the versions of a row apart, or the user has
// said that it need not.
func followsVersions(d *definition.Sink, kind string) bool {
	return d.Upsert || d.Versions != "" || (kind == definition.KindPostgres && len(d.Key) > 0)
}

// versionAdvice names the option with which a kind of sink follows the versions of a query's rows. It returns
// "" for a kind that has no such option.
func versionAdvice(kind string, q *sql.Query) string {
	switch kind {
	case definition.KindPostgres:
		return keyAdvice(q)
	case definition.KindFiles:
		return "add --versions on, so that readers of the files can tell the versions apart"
	case definition.KindKafka:
		return "for a topic with only the newest versions, create a sink with --upsert"
	}
	return ""
}

// keyAdvice says how a PostgreSQL sink gets a key for the rows of a query.
func keyAdvice(q *sql.Query) string {
	if key := q.RowKey(); key != nil {
		return fmt.Sprintf("add --key %s, so that the new version replaces the row in the table", shellword.Quote(strings.Join(key, ",")))
	}
	return "select System.Timestamp() and the GROUP BY expressions in the query, and name these columns with --key"
}

// keyWarning returns a warning if the versions of a window's row can differ in a column of a PostgreSQL
// sink's key, such as MAX(time), or if the rows of different groups can have the same key. Otherwise it returns "".
func keyWarning(key []string, queries []*sql.Query, repaired bool) string {
	inKey := func(column string) bool {
		return slices.ContainsFunc(key, func(name string) bool { return strings.EqualFold(name, column) })
	}
	for _, q := range queries {
		if q.Window == nil || q.Part() != 0 {
			continue
		}
		plain := sql.NewLabeler("", []*sql.Query{q}, 0).Common().Plain
		for i, column := range q.Columns {
			if (repaired || q.Grace > 0) && !plain.Has(i) && inKey(column) {
				return fmt.Sprintf("the column %s of --key is an aggregate, so the table can keep a corrected row beside its earlier version; "+
					"use only System.Timestamp() and the GROUP BY expressions as the key", column)
			}
		}
		for i := range q.Keys {
			if column := q.KeyColumn(i); column != "" && !inKey(column) {
				return fmt.Sprintf("the query groups by %s, which --key lacks, so rows that differ only in that column overwrite each other in the table; "+
					"add the column to --key, and use --restart to deliver the overwritten rows again", column)
			}
		}
	}
	return ""
}

// repairShownFor is how long the status warns after the last row of a repair on request.
const repairShownFor = 7 * 24 * time.Hour

// repairAdvice returns a warning if repairs change the sink's topic and the destination does not follow
// them, or else "". repairedAt is when the sink last passed a row of a repair.
func (m *Manager) repairAdvice(d *definition.Sink, kind string, repairedAt time.Time) string {
	q := m.o.Node.Catalog.RepairedQueryInto(d.Topic)
	if q == nil && m.o.Now().Sub(repairedAt) < repairShownFor {
		if queries := m.o.Node.Catalog.QueriesInto(d.Topic); len(queries) > 0 {
			q = queries[0]
		}
	}
	if kind == definition.KindPostgres && len(d.Key) > 0 {
		return keyWarning(d.Key, m.o.Node.Catalog.QueriesInto(d.Topic), q != nil)
	}
	if q == nil || followsVersions(d, kind) {
		return ""
	}

	advice := cmp.Or(versionAdvice(kind, q), "sink "+d.Name+" skips repaired rows, so its destination gets no corrections")
	return fmt.Sprintf("repairs replace and withdraw rows of topic %s; %s", d.Topic, advice)
}
