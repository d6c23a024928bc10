package conditions

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// input is a field of the payload that the raising condition of a rule reads.
type input struct {
	field
	// measured says that the condition compares the field by its size, as it does a temperature. Such a value
	// gets old, while a state such as a door's holds until the next one is reported.
	measured bool
	// required says that the condition can be FALSE without the field, but never TRUE.
	required bool
}

// field is a field of the payload in the scanner.
type field struct {
	path   []string
	asNull []byte         // the field's entry in [nulls]
	column *windows.Value // nil until the scanner is planned
}

func newField(path []string, column *windows.Value) field {
	names := make([]string, len(path))
	for i, name := range path {
		names[i] = strings.ToLower(name)
	}
	return field{path, []byte(nullMark + strings.Join(names, nameMark) + nullMark), column}
}

// inputsOf returns the inputs of a raising condition, with their columns if the condition has an environment.
func inputsOf(c *condition) (inputs []input) {
	parsed, _, _ := syntax.ParseExpr(c.x.text) // the text has been compiled
	for i := range c.operands {
		path := c.pathOf(&c.operands[i])
		if path == nil {
			continue
		}
		isField := func(x syntax.Expr) bool { // the source's name or "payload" may precede the path
			names := syntax.ColumnPath(x)
			return len(names) >= len(path) && slices.EqualFunc(names[len(names)-len(path):], path, syntax.EqualNames)
		}
		in := input{field: newField(path, nil)}
		in.measured = syntax.ContainsExpr(parsed, func(x syntax.Expr) bool { return comparesSizes(x) && syntax.ContainsExpr(x, isField) })
		in.required = syntax.ContainsExpr(parsed, isAnd) && requires(parsed, isField)
		if c.env != nil {
			in.column = c.env.Operand(&c.operands[i])
		}
		inputs = append(inputs, in)
	}
	return inputs
}

func comparesSizes(x syntax.Expr) bool {
	switch x := x.(type) {
	case *syntax.Between:
		return true
	case *syntax.BinaryExpr:
		return slices.Contains([]string{"<", "<=", ">", ">=", "!<", "!>"}, x.Op)
	}
	return false
}

func isAnd(x syntax.Expr) bool {
	b, ok := x.(*syntax.BinaryExpr)
	return ok && b.Op == "AND"
}

// requires reports whether an expression is known not to be TRUE while a field is NULL.
func requires(x syntax.Expr, isField func(syntax.Expr) bool) bool {
	switch x := x.(type) {
	case *syntax.BinaryExpr:
		if x.Op == "OR" {
			return requires(x.X, isField) && requires(x.Y, isField)
		}
		return requires(x.X, isField) || requires(x.Y, isField)
	case *syntax.UnaryExpr:
		return !syntax.ContainsExpr(x.X, isAnd) && requires(x.X, isField)
	case *syntax.Between:
		return requires(x.X, isField)
	case *syntax.InList:
		return requires(x.X, isField)
	case *syntax.Like:
		return requires(x.X, isField)
	case *syntax.Call:
		return strings.EqualFold(x.Name, "ABS") && requires(x.Args[0], isField)
	default:
		return isField(x)
	}
}
