package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// This file helps to explain why an expression is NULL.

// IsLookup reports whether an expression is a simple CASE without ELSE that maps constants to constants
// other than NULL. Such an expression is NULL only if no branch takes its operand.
func (x *Expression) IsLookup() bool {
	isConstant := func(x syntax.Expr) bool {
		l, ok := x.(*syntax.Literal)
		return ok && !l.Value.IsNull()
	}
	c, ok := x.parsed.(*syntax.CaseExpr)
	return ok && c.Operand != nil && c.Other == nil && !slices.ContainsFunc(c.Whens, func(w syntax.When) bool {
		return !isConstant(w.Cond) || !isConstant(w.Then)
	})
}

// ValueIf is [Expression.Value] for the current record with v in place of some operands, which must be NULL.
func (x *Expression) ValueIf(env *Env, operands []*Operand, v windows.Value) windows.Value {
	for _, o := range operands {
		*env.Operand(o) = v
	}
	result := x.Value(env)
	for _, o := range operands {
		*env.Operand(o) = windows.Value{}
	}
	return result
}
