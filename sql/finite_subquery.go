package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// SubqueryKind says what a subquery in an expression is asked.
type SubqueryKind uint8

// The kinds of subqueries. The arguments of each begin with its keys.
const (
	// SubqueryValue is the value of the only row with the keys. The last argument is the value without such a row.
	SubqueryValue SubqueryKind = iota
	// SubqueryExists says whether a row has the keys.
	SubqueryExists
	// SubqueryIn says whether a row with the keys has the last argument as its value.
	SubqueryIn
)

// Subquery is a subquery in an expression. Its rows are computed once, and have Keys columns that the outer
// query looks up, and then the value. A subquery that does not refer to the outer query has no keys.
type Subquery struct {
	Stage *Stage
	Kind  SubqueryKind
	Keys  int
	Pos   syntax.Pos
}

// SubqueryRows has the rows of a [Subquery]. Any number of goroutines may use it at once.
type SubqueryRows interface {
	// Find returns the subquery's value for some arguments, or false if there is more than one.
	Find(args []windows.Value) (windows.Value, bool)
}

// Equal reports whether a = b is true.
func Equal(a, b *windows.Value) bool {
	if a.Kind() == b.Kind() && (a.Kind() != windows.String || a.Str() == b.Str()) {
		order, ok := windows.Compare(a, b)
		return ok && order == 0
	}
	order, ok := (&Env{}).compare(a, b, false)
	return ok && order == 0
}

// subquery compiles the call that stands for a [Subquery].
func (c *compiler) subquery(x *syntax.Call) (code, error) {
	args, err := c.exprs(x.Args)
	number := x.Planned - 1
	return varying(func(e *Env) windows.Value {
		base := len(e.stack)
		for i := range args {
			v := args[i].eval(e)
			e.stack = append(e.stack, v)
		}
		v, single := e.Subqueries[number].Find(e.stack[base:])
		e.stack = e.stack[:base]
		if !single {
			e.refuseAs(errkind.SeveralRows, "a single value",
				"the subquery in line "+decimal(x.Line)+" has more than one row; use an aggregate, or ORDER BY with LIMIT 1")
			return windows.Value{}
		}
		return v
	}), err
}
