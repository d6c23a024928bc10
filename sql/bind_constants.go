package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// checkConstants fails if a constant part of an expression has no value, as 1 / 0. Only the largest constant
// parts are computed, because a CASE may guard the smaller ones.
func (b *binder) checkConstants(x syntax.Expr) {
	for _, part := range constantParts(x) {
		if b.err == nil && !syntax.IsLeaf(part) {
			b.checkConstant(part)
		}
	}
}

// checkConstant computes an expression that depends on no row, and fails if the expression has no value.
func (b *binder) checkConstant(x syntax.Expr) {
	c := newCompilation(b.o).newCompiler(&syntax.Select{From: &syntax.SourceItem{}}, false)
	c.patterns = b.patterns
	compiled, err := c.expr(x)
	if err != nil {
		return // the compiler of the stage reports that
	}

	e := &Env{}
	v := compiled.eval(e)
	exceedsInteger := b.types[x] == syntax.TypeInteger && v.Kind() == windows.Bigint && !fitsInteger(v.Bigint())

	at := x.Position()
	text := syntax.Clip(syntax.PrintExpr(x))
	switch {
	case e.exhausted(): // a row may take more work than a constant
	case len(e.Errors) > 0:
		b.fail(CannotCompute(at, e.Errors[0].Kind, e.Errors[0].Error()))
	case e.Counts.DivisionsByZero > 0:
		b.fail(CannotCompute(at, errkind.DivisionByZero, text+": division by zero"))
	case e.Counts.Overflows > 0 || exceedsInteger:
		kind, reason := outOfRange(b.types[x])
		b.fail(CannotCompute(at, kind, text+": "+reason))
	}
}

// constantParts returns the largest parts of an expression that depend on no row, except for those in a CASE that
// depends on a row.
func constantParts(x syntax.Expr) (parts []syntax.Expr) {
	isConstant, guards := true, false
	switch x := x.(type) {
	case *syntax.ColumnRef, *outerRef:
		return nil
	case *syntax.CaseExpr:
		guards = true
	case *syntax.Call:
		ofRecord := strings.Contains(x.Name, ".") || syntax.EqualNames(x.Name, "GetMetadataPropertyValue")
		isConstant = !ofRecord && x.Over == nil && x.Planned == 0 && !syntax.IsAggregate(x)
	}
	_, _ = syntax.RewriteWhole(x, func(operand syntax.Expr) (syntax.Expr, bool) {
		if operand != x {
			inner := constantParts(operand)
			isConstant = isConstant && len(inner) == 1 && inner[0] == operand
			parts = append(parts, inner...)
		}
		return operand, operand != x
	}, syntax.KeepColumn)
	switch {
	case isConstant:
		return []syntax.Expr{x}
	case guards:
		return nil
	}
	return parts
}
