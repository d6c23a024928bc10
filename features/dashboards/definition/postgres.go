package definition

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
)

var (
	starItem = regexp.MustCompile(`(?i)\*\s*(,|from\b|--|/\*)`)
	sqlWord  = regexp.MustCompile(`[\pL\pN_]+`)
)

// IsPostgres reports whether the query is in PostgreSQL's dialect.
func (q *Query) IsPostgres() bool { return q.Dialect == pastsql.Postgres }

// UsesPostgres reports whether any query of the dashboard is in PostgreSQL's dialect.
func (d *Dashboard) UsesPostgres() bool { return slices.ContainsFunc(d.queries(), (*Query).IsPostgres) }

// compilePostgres compiles a query before the columns of its tables are known. It returns the sources even with
// an error, unless the text cannot be parsed.
func (q *Query) compilePostgres(lookup Lookup) (compiled *past.Query, sources []string, err error) {
	compiled, err = q.CompileSQL(lookup, past.CompileOptions{Tables: func(name string) (sql.SourceTable, error) {
		if strings.EqualFold(name, "twins") {
			name = syntax.TwinsSource
		}
		sources = append(sources, name)
		return sql.NewSourceTable(name, nil), nil
	}})
	return compiled, sources, err
}

// inspectPostgres is like compilePostgres. If a mistake may be due to the unknown columns, the run has to find the
// mistake, and the result has only its Sources.
func (q *Query) inspectPostgres(lookup Lookup) (*past.Query, error) {
	compiled, sources, err := q.compilePostgres(lookup)
	hasStar := sources != nil && starItem.MatchString(q.SQL)
	if hasStar || (err != nil && sources != nil && !slices.Equal(sources, []string{sql.DevicesSource})) {
		return &past.Query{Sources: sources}, nil
	}
	return compiled, err
}

// checkPostgres is [Query.check] for PostgreSQL's dialect.
func (q *Query) checkPostgres(p *Panel, lookup Lookup) (*past.Query, error) {
	compiled, err := q.inspectPostgres(lookup)
	if err == nil && compiled.Columns != nil {
		err = p.checkColumns(compiled.Columns)
	}
	if err != nil {
		return nil, err
	}
	return &past.Query{Sources: compiled.Sources, ReadsTwin: compiled.ReadsTwin}, nil
}

// postgresTags returns the tags that a query may read. Any name can become the column of a tag, as place_floor
// does for the tag place.
func (q *Query) postgresTags(lookup Lookup) (protect.Tags, error) {
	compiled, err := q.inspectPostgres(lookup)
	if err != nil {
		return nil, err
	}
	tags := sql.Tags(compiled.Plans...)
	hasTwins := slices.ContainsFunc(compiled.Sources, func(s string) bool { return s == syntax.TwinsSource || sql.CarriesTwins(s) })
	text := strings.ToLower(q.SQL)
	namesTwin := strings.Contains(text, syntax.TwinText) || strings.Contains(text, syntax.TagsText)

	switch {
	case hasTwins && starItem.MatchString(q.SQL):
		return protect.Tags{{}}, nil
	case !hasTwins && (compiled.Plans != nil || !namesTwin):
		return tags, nil
	}
	for _, name := range slices.AppendSeq(sqlWord.FindAllString(q.SQL, -1), q.Names()) {
		name = strings.TrimPrefix(name, "tags_")
		for end := len(name); end > 0; end = strings.LastIndexByte(name[:end], '_') {
			tags = append(tags, []string{name[:end]})
		}
	}
	return tags, nil
}
