package pastsql

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// Postgres is the name of PostgreSQL's dialect.
const Postgres = "postgres"

// DialectHeader confirms [Postgres] in a response.
const DialectHeader = "x-gemello-dialect"

// ParseDialect reports whether a name, which may be empty, is [Postgres].
func ParseDialect(name string) (postgres bool, err error) {
	if name != "" && name != "gemello" && name != Postgres {
		return false, fmt.Errorf("%.20q is not a dialect; use gemello or postgres", name)
	}
	return name == Postgres, nil
}

// EndOfTime is the latest end that a range can have as a text.
const EndOfTime = "9999-12-31T23:59:59.999Z"

// Everything is the default range in PostgreSQL's dialect. The query's WHERE selects the files.
var Everything = Range{Span: windows.SpanOfMillis(0, math.MaxInt64), Measured: true}

// Table is a source under the name that it has in PostgreSQL's dialect.
type Table struct{ Name, Source string }

// ListTables returns the tables of a user in the order of their names.
func ListTables(ctx context.Context, s Service, user users.User) ([]Table, error) {
	sources, err := s.Sources(ctx, user)
	var tables []Table
	for _, source := range sources {
		t := Table{source, source}
		if source == Twins && !slices.Contains(sources, "twins") {
			t.Name = "twins"
		}
		tables = append(tables, t)
	}
	slices.SortFunc(tables, func(a, b Table) int { return strings.Compare(a.Name, b.Name) })
	return tables, err
}

// TypedTables is [Tables] for PostgreSQL's dialect. The error for a table that does not exist wraps
// [device.ErrNoObject], and is the same as for a table that the user may not read.
func TypedTables(ctx context.Context, s Service, user users.User) func(name string) (sql.SourceTable, error) {
	found := map[string]sql.SourceTable{} // a query that names a table twice gets the same columns
	return func(name string) (sql.SourceTable, error) {
		source, err := sourceOf(ctx, s, user, name)
		t, known := found[source]
		if err != nil || known {
			return t, err
		}
		if t, err = s.Describe(ctx, user, source); err == nil {
			found[source] = t
		}
		return t, err
	}
}

// sourceOf finds the table with exactly a name, or else the one whose name differs only in case.
func sourceOf(ctx context.Context, s Service, user users.User, name string) (string, error) {
	if (name == history.Devices || name == Twins) && user.MayInGroup(users.ReadHub) {
		return name, nil
	}
	tables, err := ListTables(ctx, s, user)
	if err != nil {
		return "", err
	}
	tables = slices.DeleteFunc(tables, func(t Table) bool { return !strings.EqualFold(t.Name, name) })
	for _, t := range tables {
		if t.Name == name || len(tables) == 1 {
			return t.Source, nil
		}
	}
	if len(tables) == 0 {
		return "", fmt.Errorf("the table %.100q does not exist, or you may not read it; use devices, twins or the name of a topic%.0w", name, device.ErrNoObject)
	}
	return "", fmt.Errorf("the name %q could mean the table %q or %q; write it in the same case as the table%.0w", name, tables[0].Name, tables[1].Name, device.ErrArgument)
}

// HasStart reports whether a query asks for the records after some time. Over [Everything], any other query asks
// for all records that exist, so it needs no warning that there are no older records.
func HasStart(q *past.Query) bool {
	return slices.ContainsFunc(sql.Leaves(q.Plans), func(leaf *sql.Query) bool {
		b := sql.BoundsOf([]*sql.Query{leaf}, true)
		return b.Arrival.First() > 0 || b.Measured.First() > 0
	})
}

// CheckPatterns is [sql.CheckPatterns] for PostgreSQL's dialect. Any parameter can be a pattern.
func CheckPatterns(text string, parameters []sql.Parameter) error {
	const trigger = "REGEXMATCH" // sql.CheckPatterns ignores a text without it
	mentions := func(word string) bool { return strings.Contains(strings.ToUpper(text), word) }
	if !slices.ContainsFunc([]string{"~", "REGEX", "SUBSTRING", "SIMILAR"}, mentions) {
		return nil
	}
	texts := []string{trigger + text}
	for i := range parameters {
		texts = append(texts, string(jsontext.AppendText([]byte(trigger), &parameters[i].Value)))
	}
	return sql.CheckPatterns(texts...)
}
