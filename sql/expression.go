package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Role says what the value of an [Expression] is used for.
type Role uint8

// The roles of an expression.
const (
	AsCondition Role = iota // like WHERE
	AsKey                   // like one item of SELECT that has a simple value
	AsTime                  // like TIMESTAMP BY
	AsReading               // a value of any type, in which / never drops a remainder
	AsQuantity              // like AsReading, but + adds two numbers in strings instead of joining them
)

// An Expression is a text that is exactly one expression over one record, such as the condition of
// an alarm rule. It means what it means in a pipeline, but has no state and calls no user function.
// Unlike a pipeline, it orders two texts that are both numbers by their values.
// The positions in its errors, warnings and field references are those of its own text.
type Expression struct {
	// Query reads the expression's columns. Give it to a [Scanner] to get an environment.
	Query *Query

	parsed syntax.Expr
}

// CompileExpression compiles an expression over the records of a source, which is [DevicesSource]
// or a topic. An error is an *Error.
func CompileExpression(text, source string, role Role) (*Expression, error) {
	x, noted, fault := syntax.ParseExpr(text)
	if fault == nil {
		fault = cmp.Or(refuseState(x), refuseTags(x))
	}
	if fault != nil {
		return nil, fault
	}
	s := &syntax.Select{Pos: syntax.Pos{Line: 1, Column: 1}, From: &syntax.SourceItem{Pos: syntax.Pos{Line: 1, Column: 1}, Name: source}, Items: []syntax.SelectItem{{Pos: x.Position(), Expr: x, Alias: "value"}}}
	q, fault := compileAlone(*s, role) // as a column, which has a type
	if fault == nil {
		fault = refuseType(x, q.outputs[0].kind, role)
	}
	if fault == nil && (role == AsCondition || role == AsTime) {
		if s.Items = nil; role == AsCondition {
			s.Where = x
		} else {
			s.From.Timestamp = x
		}
		q, fault = compileAlone(*s, role)
	}
	if fault != nil {
		return nil, fault
	}
	q.Warnings = append(q.Warnings, noted.Warnings...)
	return &Expression{q, x}, nil
}

// refuseState returns an error for the first call that needs more than the current record.
func refuseState(x syntax.Expr) (fault *syntax.Error) {
	const instead = "; compute the value in a pipeline, and read the pipeline's output topic"
	syntax.FindExpr(x, func(x syntax.Expr) bool {
		f, ok := x.(*syntax.Call)
		if !ok {
			return false
		}
		_, window := syntax.WindowWord(strings.ToUpper(f.Name))
		switch name := syntax.Clip(f.Name); {
		case syntax.IsUserCall(f.Name):
			fault = syntax.ErrorAt(f.Pos, "", "the JavaScript function %s cannot be called here"+instead, name)
		case syntax.IsAnalytic(f):
			fault = syntax.ErrorAt(f.Pos, "", "the analytic function %s needs earlier records, but the expression sees only one"+instead, name)
		case syntax.IsAggregate(f):
			fault = syntax.ErrorAt(f.Pos, "", "the aggregate %s needs a window of records, but the expression sees only one"+instead, name)
		case window || strings.HasPrefix(f.Name, "System.Window"):
			fault = syntax.ErrorAt(f.Pos, "", "%s needs a window of records, but the expression sees only one"+instead, name)
		}
		return fault != nil
	})
	return fault
}

// refuseType returns an error if an expression of a kind can never have a value that fits its role.
func refuseType(x syntax.Expr, kind windows.Kind, role Role) *syntax.Error {
	start := syntax.Pos{Line: 1, Column: 1}
	switch role {
	case AsCondition:
		const expected = "a condition such as temperature > 30"
		if isArithmetic(x) || kind == windows.Float {
			return syntax.ErrorAt(start, expected, "the expression computes a value, and is not true or false")
		}
		if kind != anyKind && kind != windows.Bit && kind != windows.Bigint { // some functions return 0 or 1
			return syntax.ErrorAt(start, expected, "the expression has the type %s, and is not true or false", kind)
		}
	case AsKey:
		if kind == windows.Record || kind == windows.Array {
			return syntax.ErrorAt(start, "a string or a number", "the expression has the type %s", kind)
		}
	case AsTime:
		if kind != anyKind && kind != windows.Datetime && kind != windows.String {
			return syntax.ErrorAt(start, "a datetime, or a string that holds a time", "the expression has the type %s", kind)
		}
	}
	return nil
}

// isArithmetic reports whether an expression is a number by its form. The test of a bit, as in
// flags & 4, is not.
func isArithmetic(x syntax.Expr) bool {
	switch x := x.(type) {
	case *syntax.BinaryExpr:
		return strings.Contains("+-*/%", x.Op)
	case *syntax.UnaryExpr:
		return x.Op == "-" || x.Op == "+"
	}
	return isNumberLiteral(x)
}

// compileAlone compiles one SELECT without steps, and returns its first fault.
func compileAlone(s syntax.Select, role Role) (*Query, *syntax.Error) {
	u := newCompilation(&Options{PartitionKey: NoKey})
	u.isExpression, u.role = true, role
	queries := u.output(&s, 0)
	switch {
	case u.tooComplex != nil:
		return nil, u.tooComplex
	case len(u.faults.list) > 0:
		return nil, u.faults.list[0]
	}
	u.finish(queries, nil)
	return queries[0], nil
}

// Truth evaluates an expression that was compiled [AsCondition]. known is false if the value is NULL.
func (x *Expression) Truth(env *Env) (value, known bool) {
	env.forget()
	t := x.Query.Where.cond(env)
	return t == isTrue, t != unknown
}

// Value evaluates an expression that was compiled [AsKey], [AsReading] or [AsQuantity].
func (x *Expression) Value(env *Env) windows.Value { return x.Query.outputs[0].expr.Eval(env) }

// Time evaluates an expression that was compiled [AsTime], as [Query.EventTime] does.
func (x *Expression) Time(env *Env) (windows.Tick, bool) { return x.Query.EventTime(env) }

// Operand is a field of the payload or a twin column that an expression reads.
type Operand struct {
	// Name is the name that the operand has as an item of SELECT, and Text is its whole path.
	Name, Text string
	index      int // in Query.fields
}

// Operands returns the fields and twin columns that the expression reads, each once.
func (x *Expression) Operands() (list []Operand) {
	for i, f := range x.Query.fields {
		switch {
		case f.builtin != noBuiltin:
		case len(f.path) == 0:
			list = append(list, Operand{"payload", "payload", i})
		default:
			path := slices.Clone(f.path)
			if isTwin(path) {
				path[0] = syntax.TwinText
			}
			list = append(list, Operand{syntax.DefaultName(&syntax.ColumnRef{Path: f.path}, 0), strings.Join(path, "."), i})
		}
	}
	return list
}

// Operand returns the value of an operand of the environment's expression in the current record.
func (e *Env) Operand(o *Operand) *windows.Value { return &e.values[e.index[o.index]] }
