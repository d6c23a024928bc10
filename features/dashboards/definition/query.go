package definition

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Query is where a panel gets its data, or a variable its choices. At most one of SQL and Devices is set.
type Query struct {
	// Dialect is that of SQL. It is empty for the default.
	Dialect string `json:"dialect,omitempty" yaml:"dialect"`
	SQL     string `json:"sql,omitempty" yaml:"sql"`
	Devices string `json:"devices,omitempty" yaml:"devices"`
}

// IsZero reports whether there is no query.
func (q *Query) IsZero() bool { return *q == Query{} }

// key returns the name of the field that has the query.
func (q *Query) key() string {
	if q.SQL != "" {
		return "sql"
	}
	return "devices"
}

// normalize gives the text the form that it has after a trip through a YAML file on any system. Leading
// lines stay, because errors count them.
func (q *Query) normalize() *Error {
	for _, text := range []*string{&q.SQL, &q.Devices} {
		for strings.Contains(*text, "\r\n") {
			*text = strings.ReplaceAll(*text, "\r\n", "\n")
		}
		*text = strings.TrimRightFunc(*text, unicode.IsSpace)
	}
	if q.SQL != "" && q.Devices != "" {
		return invalid("devices", "there is also sql; remove one of the two queries")
	}
	switch postgres, err := pastsql.ParseDialect(q.Dialect); {
	case err != nil:
		return &Error{Key: "dialect", Err: err}
	case postgres && q.Devices != "":
		return invalid("dialect", "a device query has no dialect; remove this key")
	case !postgres || q.SQL == "":
		q.Dialect = ""
	}
	return nil
}

// Lookup returns the value of a variable, or why a query cannot use the variable.
type Lookup func(name string) (any, error)

// Lookup implements the type [Lookup].
func (v Values) Lookup(name string) (any, error) {
	value, ok := v[name]
	if !ok {
		return nil, fmt.Errorf("the variable @%.64s has no value", name)
	}
	return value, nil
}

// CompileSQL compiles the field SQL, with lookup for the variables of the options.
func (q *Query) CompileSQL(lookup Lookup, o past.CompileOptions) (*past.Query, error) {
	o.Variables = func(name string) (syntax.Variable, error) {
		value, err := lookup(name)
		return sqlVariable(value), err
	}
	if o.Now.IsZero() { // the query is only checked, but its constants are computed all the same
		o.Now = time.Date(2026, time.January, 15, 12, 30, 30, 0, time.UTC)
	}
	if q.IsPostgres() {
		o.Postgres, o.Zone = &sql.Postgres{Zone: o.Zone}, ""
	}
	compiled, err := past.Compile(q.SQL, o)
	if err == nil && len(compiled.Parameters) > 0 { // they would all be NULL
		return nil, errors.New("parameters such as $1 work only on the PostgreSQL port; use a variable such as @site")
	}
	return compiled, err
}

// inspectSQL compiles the field SQL before it is known whether the name twins means a topic. It prefers the
// table of twins, and returns the spellings of the name that the query has.
func (q *Query) inspectSQL(lookup Lookup) (compiled *past.Query, twins []string, err error) {
	compiled, err = q.CompileSQL(lookup, past.CompileOptions{Tables: func(name string) (sql.SourceTable, error) {
		if strings.EqualFold(name, "twins") {
			name, twins = syntax.TwinsSource, append(twins, name)
		}
		return sql.SourceTable{Source: name}, nil
	}})
	if err != nil && twins != nil {
		compiled, err = q.CompileSQL(lookup, past.CompileOptions{})
	}
	return compiled, twins, err
}

// CompileDevices compiles the field Devices.
func (q *Query) CompileDevices(lookup Lookup) (*query.Query, error) {
	return query.ParseWith(q.Devices, func(name string) (query.Variable, error) {
		if name == Bucket {
			return query.Variable{}, fmt.Errorf("a device query has no time range, so it cannot use @%s", Bucket)
		}
		value, err := lookup(name)
		return deviceVariable(value), err
	})
}

// TimeColumn returns the column that places the rows of a time series: the first column whose type is a
// time, or else the column named time.
func TimeColumn(q *past.Query, postgres bool) (string, error) {
	if i := slices.IndexFunc(q.Result, func(c sql.Column) bool { return c.Type.IsTime() }); i >= 0 && postgres {
		return q.Columns[i], nil
	}
	for _, c := range q.Outputs[0].OutputColumns() {
		if c.Kind == windows.Datetime {
			return c.Name, nil
		}
	}
	if slices.Contains(q.Columns, "time") {
		return "time", nil
	}
	if postgres {
		return "", errors.New("a time series needs a column with a time; select and group by time_bucket(@bucket * interval '1 second', time)")
	}
	return "", errors.New("a time series needs a column with a time; select System.Timestamp() AS time, and group by TumblingWindow(second, @bucket), or select $start from a result topic")
}
