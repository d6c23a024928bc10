package sql

import (
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// Errors are all faults of a text, in their order there.
type Errors []*syntax.Error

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
	seen map[syntax.Error]bool
}

func (f *faults) add(err error) {
	if e, ok := errors.AsType[*syntax.Error](err); ok && !f.seen[*e] {
		if f.seen == nil {
			f.seen = map[syntax.Error]bool{}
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
	slices.SortStableFunc(f.list, func(a, b *syntax.Error) int {
		if a.Line != b.Line {
			return a.Line - b.Line
		}
		return a.Column - b.Column
	})
	return f.list
}

// explore notes everything that hinders an expression, of which compiling has met the first:
// a user who asks whether a script runs wants to hear it all.
func (c *compiler) explore(x syntax.Expr, first error) {
	u := use{x, c.windowed, c.inside}
	if c.explored[u] || c.work > maxCompileWork {
		c.faults.add(first)
		return
	}
	c.explored[u] = true
	f, isCall := x.(*syntax.Call)
	if isCall && c.windowed && (f.Over.Analytic() || givesRows(f.Name) || isUnknown(f)) {
		c.faults.add(first) // its arguments may be columns that no group has
		return
	}
	before := len(c.faults.list)
	func() {
		defer func(windowed, inside bool) { c.windowed, c.inside = windowed, inside }(c.windowed, c.inside)
		if isCall && c.windowed {
			if syntax.IsAggregate(f) {
				c.windowed, c.inside = false, true
			}
		}
		for _, part := range operands(x) {
			if _, err := c.expr(part); err != nil {
				c.explore(part, err)
			}
		}
	}()
	e, ok := errors.AsType[*syntax.Error](first)
	if own := ok && (syntax.Pos{Line: e.Line, Column: e.Column}) == x.Position(); own || len(c.faults.list) == before {
		c.faults.add(first)
	}
}

// operands are the expressions directly within x.
func operands(x syntax.Expr) []syntax.Expr {
	var list []syntax.Expr
	switch x := x.(type) {
	case *syntax.Spelled:
		list = []syntax.Expr{x.X}
	case *syntax.MemberExpr:
		list = []syntax.Expr{x.X}
	case *syntax.RecordExpr:
		for _, item := range x.Items {
			list = append(list, item.Expr)
		}
	case *syntax.UnaryExpr:
		list = []syntax.Expr{x.X}
	case *syntax.BinaryExpr:
		list = []syntax.Expr{x.X, x.Y}
	case *syntax.IsNull:
		list = []syntax.Expr{x.X}
	case *syntax.Between:
		list = []syntax.Expr{x.X, x.Lo, x.Hi}
	case *syntax.InList:
		list = append([]syntax.Expr{x.X}, x.List...)
	case *syntax.Like:
		list = []syntax.Expr{x.X, x.Pattern}
	case *syntax.CaseExpr:
		list = []syntax.Expr{x.Operand, x.Other}
		for _, w := range x.Whens {
			list = append(list, w.Cond, w.Then)
		}
	case *syntax.CastExpr:
		list = []syntax.Expr{x.X}
	case *syntax.Call:
		list = x.Args
		if len(list) > 0 && syntax.TakesName(x.Name) {
			list = list[1:]
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(x syntax.Expr) bool { return x == nil })
}
