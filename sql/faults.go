package sql

import (
	"errors"
	"slices"
	"strings"
)

// Errors are all faults of a text, in their order there.
type Errors []*Error

// Error formats as one line for each.
func (e Errors) Error() string {
	lines := make([]string, len(e))
	for i := range e {
		lines[i] = e[i].Error()
	}
	return strings.Join(lines, "\n")
}

// Unwrap lets errors.As find the first.
func (e Errors) Unwrap() []error {
	list := make([]error, len(e))
	for i := range e {
		list[i] = e[i]
	}
	return list
}

// faults collects what is wrong with a text, each place once.
type faults struct {
	list Errors
	seen map[Error]bool
}

func (f *faults) add(err error) {
	if e, ok := errors.AsType[*Error](err); ok && !f.seen[*e] {
		if f.seen == nil {
			f.seen = map[Error]bool{}
		}
		f.list, f.seen[*e] = append(f.list, e), true
	}
}

func (f *faults) join(o faults) {
	for _, e := range o.list {
		f.add(e)
	}
}

// err returns them as an error, nil if there are none.
func (f *faults) err() error {
	switch len(f.list) {
	case 0:
		return nil
	case 1:
		return f.list[0]
	}
	slices.SortStableFunc(f.list, func(a, b *Error) int {
		if a.Line != b.Line {
			return a.Line - b.Line
		}
		return a.Column - b.Column
	})
	return f.list
}

// explore notes everything that hinders an expression, of which compiling has met the first:
// a user who asks whether a script runs wants to hear it all.
func (c *compiler) explore(x expr, first error) {
	u := use{x, c.windowed, c.inside}
	if c.explored[u] || c.work > maxCompileWork {
		c.faults.add(first)
		return
	}
	c.explored[u] = true
	f, isCall := x.(*call)
	if isCall && c.windowed && (f.over.analytic() || givesRows(f.name) || isUnknown(f)) {
		c.faults.add(first) // its arguments may be columns that no group has
		return
	}
	before := len(c.faults.list)
	func() {
		defer func(windowed, inside bool) { c.windowed, c.inside = windowed, inside }(c.windowed, c.inside)
		if isCall && c.windowed {
			if aggregates(f) {
				c.windowed, c.inside = false, true
			}
		}
		for _, part := range operands(x) {
			if _, err := c.expr(part); err != nil {
				c.explore(part, err)
			}
		}
	}()
	e, ok := errors.AsType[*Error](first)
	if own := ok && (Pos{e.Line, e.Column}) == x.position(); own || len(c.faults.list) == before {
		c.faults.add(first)
	}
}

// operands are the expressions directly within x.
func operands(x expr) []expr {
	var list []expr
	switch x := x.(type) {
	case *corrected:
		list = []expr{x.now}
	case *memberExpr:
		list = []expr{x.x}
	case *recordExpr:
		for _, item := range x.items {
			list = append(list, item.expr)
		}
	case *unaryExpr:
		list = []expr{x.x}
	case *binaryExpr:
		list = []expr{x.x, x.y}
	case *isNull:
		list = []expr{x.x}
	case *between:
		list = []expr{x.x, x.lo, x.hi}
	case *inList:
		list = append([]expr{x.x}, x.list...)
	case *like:
		list = []expr{x.x, x.pattern}
	case *caseExpr:
		list = []expr{x.operand, x.other}
		for _, w := range x.whens {
			list = append(list, w.cond, w.then)
		}
	case *castExpr:
		list = []expr{x.x}
	case *call:
		list = x.args
		if len(list) > 0 && takesName(x.name) {
			list = list[1:]
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(x expr) bool { return x == nil })
}
