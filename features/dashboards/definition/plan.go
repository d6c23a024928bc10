package definition

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/pastquery"
	"github.com/gemello/gemello/internal/spelling"
)

// Plan says what the queries of a dashboard use. Its lists are parallel to those of the dashboard.
type Plan struct{ Variables, Panels []Uses }

// Uses describes one query, whatever the values of its variables are.
type Uses struct {
	// Reads has only the fields Sources and ReadsTwin of a SQL query, which decide who may run the query.
	// It is nil unless there is a valid SQL query.
	Reads *pastquery.Query
	// Variables are the names of the dashboard's variables that the query uses.
	Variables []string
	// Err says why the query is invalid.
	Err error
}

// Plan compiles all queries of a dashboard whose layout is normalized.
func (d *Dashboard) Plan() Plan {
	plan := Plan{make([]Uses, len(d.Variables)), make([]Uses, len(d.Panels))}
	for i := range d.Variables {
		uses := &plan.Variables[i]
		uses.Reads, uses.Err = d.Variables[i].check(Table, func(string) (any, error) {
			return nil, errors.New("the query of a variable cannot use variables")
		})
	}
	for i := range d.Panels {
		plan.Panels[i] = d.planPanel(&d.Panels[i])
	}
	return plan
}

// planPanel compiles a panel's query with examples of its variables, and then with All wherever a viewer
// can choose that.
func (d *Dashboard) planPanel(p *Panel) (uses Uses) {
	if name, ok := strings.CutPrefix(p.Device, "@"); ok {
		uses.Variables = []string{name}
	}
	check := func(value func(*Variable) any) (*pastquery.Query, error) {
		return p.check(p.Kind, func(name string) (any, error) {
			v := d.Variable(name)
			switch {
			case name == Bucket:
				return 60.0, nil
			case v == nil:
				return nil, d.noVariable(name)
			case !uses.Has(name):
				uses.Variables = append(uses.Variables, name)
			}
			return value(v), nil
		})
	}
	// The type of the choices of a query is not known yet, so either a text or a number must fit.
	var unknown any
	for _, unknown = range []any{1.0, "a"} {
		if uses.Reads, uses.Err = check(func(v *Variable) any { return v.example(unknown) }); uses.Err == nil {
			break
		}
	}
	if uses.Err == nil && len(uses.Variables) > 0 {
		_, uses.Err = check(func(v *Variable) any {
			if v.Required {
				return v.example(unknown)
			}
			return nil
		})
	}
	if uses.Err == nil {
		uses.Err = d.quotedVariable(&p.Query, &uses)
	}
	return uses
}

// quotedVariable returns an error if a query has a variable only in quotes, as Grafana writes it. Such a
// query is valid, but never matches a row.
func (d *Dashboard) quotedVariable(q *Query, uses *Uses) error {
	for i := range d.Variables {
		name := d.Variables[i].Name
		for _, form := range []string{"'@" + name + "'", "'$" + name + "'", "'${" + name + "}'"} {
			if !uses.Has(name) && strings.Contains(q.SQL+q.Devices, form) {
				return fmt.Errorf("%s is a text and not the variable; write @%s without quotes", form, name)
			}
		}
	}
	return nil
}

// example returns a value that the variable can have, or unknown.
func (v *Variable) example(unknown any) any {
	switch {
	case v.Default != nil:
		return v.Default
	case len(v.Values) > 0:
		return v.Values[0]
	}
	return unknown
}

// check compiles the query for a kind of panel, and returns [Uses.Reads].
func (q *Query) check(kind Kind, lookup Lookup) (*pastquery.Query, error) {
	switch {
	case q.IsZero():
		return nil, nil
	case q.SQL == "":
		_, err := q.CompileDevices(lookup)
		return nil, err
	}
	compiled, err := q.CompileSQL(lookup)
	if err == nil && kind == TimeSeries {
		_, err = TimeColumn(compiled)
	}
	if err != nil {
		return nil, err
	}
	return &pastquery.Query{Sources: compiled.Sources, ReadsTwin: compiled.ReadsTwin}, nil
}

func (d *Dashboard) noVariable(name string) error {
	names := []string{"@" + Bucket}
	for i := range d.Variables {
		names = append(names, "@"+d.Variables[i].Name)
	}
	hint := spelling.DidYouMean("@"+name, names)
	if hint == "" {
		hint = "; add it to the variables"
	}
	return fmt.Errorf("the dashboard has no variable @%.64s%s", name, hint)
}

// Has reports whether the query uses a variable.
func (u *Uses) Has(variable string) bool { return slices.Contains(u.Variables, variable) }
