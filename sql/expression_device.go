package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// ReadsMessage reports whether an expression needs more than the twin, the IDs of the sender, and the
// payload's member with a name. The name may be empty.
func (x *Expression) ReadsMessage(except string) bool {
	readsEnvelope := syntax.ContainsExpr(x.parsed, func(x syntax.Expr) bool {
		f, ok := x.(*syntax.Call)
		return ok && (syntax.EqualNames(f.Name, "GetMetadataPropertyValue") || syntax.EqualNames(f.Name, "System.Timestamp"))
	})
	return readsEnvelope || slices.ContainsFunc(x.Query.fields, func(f field) bool {
		if f.builtin != noBuiltin {
			return f.builtin != builtinDevice && f.builtin != builtinModule
		}
		return len(f.path) == 0 || !(isTwin(f.path) || syntax.EqualNames(f.path[0], except))
	})
}

// ReadsSenderID reports whether an expression reads the built-in column deviceId or moduleId.
func (x *Expression) ReadsSenderID() bool {
	return slices.ContainsFunc(x.Query.fields, func(f field) bool { return f.builtin == builtinDevice || f.builtin == builtinModule })
}

// DeviceConditions returns those operands of a condition's outermost ANDs that need no message. If one of
// them is not true for a device, the condition holds for none of the device's messages.
func (x *Expression) DeviceConditions() []*Expression {
	if !x.ReadsMessage("") {
		return []*Expression{x}
	}
	and, ok := x.parsed.(*syntax.BinaryExpr)
	if !ok || and.Op != "AND" {
		return nil
	}
	var list []*Expression
	for _, operand := range []syntax.Expr{and.X, and.Y} {
		s := syntax.Select{From: &syntax.SourceItem{Name: DevicesSource}, Where: operand}
		if q, fault := compileAlone(s, AsCondition); fault == nil {
			list = append(list, (&Expression{q, operand}).DeviceConditions()...)
		}
	}
	return list
}

// IsCopy reports whether an expression only passes on a member, which may be nested, or a constant.
func (x *Expression) IsCopy() bool {
	switch x.parsed.(type) {
	case *syntax.ColumnRef, *syntax.Literal:
		return true
	}
	return false
}
