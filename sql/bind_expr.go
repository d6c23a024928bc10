package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// bind returns an expression with its names replaced, and with a type for each node. Where the meaning of a
// node depends on types or on the session's time zone, bind spells that meaning out, so the compiler needs to
// know neither.
func (b *binder) bind(x syntax.Expr, sc *scope) syntax.Expr {
	x = b.bindNode(x, sc)
	if b.postgres && x != nil && b.err == nil {
		b.checkConstants(x)
	}
	return x
}

func (b *binder) bindNode(x syntax.Expr, sc *scope) syntax.Expr {
	if x == nil || b.err != nil {
		return x
	}

	b.charge(x.Position(), 1)
	x = b.pruneCase(x, sc)
	switch x := x.(type) {
	case *syntax.Literal:
		return b.literal(x.Plain())
	case *syntax.ColumnRef:
		return b.column(x, sc)
	case *syntax.Call:
		if x.Sub != nil {
			return b.subquery(x, sc)
		}
		if syntax.IsAggregateCall(x) && sc.aliases != nil { // within an aggregate, a name is a column of the input
			inner := *sc
			inner.aliases = nil
			sc = &inner
		}
	}

	y, _ := syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) {
		if operand == x {
			return nil, false
		}
		return b.bindNode(operand, sc), true
	}, syntax.KeepColumn)
	if b.err != nil {
		return y
	}
	return b.typedNode(y)
}

// typed notes the type of a node, and returns the node.
func (b *binder) typed(x syntax.Expr, t syntax.Type) syntax.Expr {
	b.types[x] = t
	return x
}

// retyped returns a node with another type. The node may be shared, so retyped copies it.
func (b *binder) retyped(x syntax.Expr, t syntax.Type) syntax.Expr {
	switch x := x.(type) {
	case *syntax.Literal:
		return b.typed(new(*x), t)
	case *syntax.ColumnRef:
		return b.typed(new(*x), t)
	case *outerRef:
		return b.typed(new(*x), t)
	}
	y, _ := syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) { return operand, operand != x }, syntax.KeepColumn)
	return b.typed(y, t)
}

// typedNode gives a new node, whose operands are bound, its type and its meaning.
func (b *binder) typedNode(x syntax.Expr) syntax.Expr {
	switch x := x.(type) {
	case *syntax.UnaryExpr:
		if x.Op != "NOT" {
			return b.signed(x)
		}
		x.X = b.truth(x.X)
	case *syntax.BinaryExpr:
		if !isCondition(x) {
			return b.arithmetic(x)
		} else if comparisonOf(x.Op) != 0 {
			return b.comparison(x)
		}
		x.X, x.Y = b.truth(b.coerce(x.X, syntax.TypeBoolean)), b.truth(b.coerce(x.Y, syntax.TypeBoolean))
	case *syntax.IsNull:
	case *syntax.Between:
		b.rank(&x.X, &x.Lo, &x.Hi)
	case *syntax.InList:
		b.match(append([]*syntax.Expr{&x.X}, addresses(x.List)...)...)
	case *syntax.Like:
		x.Pattern = b.need(x.Pattern, syntax.TypeText)
		if b.postgres {
			x.X = b.asText(x.X)
			x.Pattern = syntax.CallOf(x.Pos, postgresPattern, x.Pattern)
		}
	case *syntax.CaseExpr:
		return b.typedCase(x)
	case *syntax.CastExpr:
		if x.Try {
			x.X = b.original(x.X)
		} else if x.Kind == windows.Bit && isLoose(b.types[x.X]) { // in bool_and and bool_or
			x.X = b.truth(x.X)
		}
		return b.typed(x, syntax.TypeOf(x.Kind))
	case *syntax.Call:
		return b.call(x)
	default:
		return x
	}
	return b.typed(x, syntax.TypeBoolean)
}

func addresses(xs []syntax.Expr) (list []*syntax.Expr) {
	for i := range xs {
		list = append(list, &xs[i])
	}
	return list
}

// typedCase gives a CASE the common type of its results.
func (b *binder) typedCase(x *syntax.CaseExpr) syntax.Expr {
	choices := []*syntax.Expr{&x.Operand}
	results := []*syntax.Expr{&x.Other}
	for i := range x.Whens {
		w := &x.Whens[i]
		choices = append(choices, &w.Cond)
		results = append(results, &w.Then)
		if x.Operand == nil {
			w.Cond = b.truth(w.Cond)
		}
	}

	if x.Operand != nil { // each WHEN has a value to compare, and no condition
		b.match(choices...)
	}

	for _, result := range results {
		b.passingOn(x, *result)
	}
	return b.typed(x, b.valueType(results...))
}
