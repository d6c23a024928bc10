package sql

import (
	"strconv"

	"github.com/gemello/gemello/windows"
)

// Variable is the value of @name in a script. The lexer makes one token of it, whatever it contains, so
// a value cannot change the structure of the script.
type Variable struct {
	Value windows.Value
	// All makes the comparison x = @name true for every row. Any other use is then an error.
	All bool
}

// Variables looks up a variable by its name without the @. The error says why the script cannot use it.
type Variables func(name string) (Variable, error)

// variable reads @name. A whole number becomes a number token, so that it can also be the size of a
// window or the count of TOP.
func (l *lexer) variable(rest string) token {
	t := token{kind: tokString, pos: l.pos()}
	n := 1 + nameLength(rest[1:])
	l.advance(n)
	v, err := l.o.Variables(rest[1:n])
	if err != nil {
		return invalid(errorAt(t.pos, "", "%s", err))
	}
	switch t.variable = &v; {
	case v.All:
		t.text = rest[:n]
	case v.Value.Kind() == windows.Bigint && v.Value.Bigint() >= 0:
		t.kind, t.text = tokNumber, strconv.FormatInt(v.Value.Bigint(), 10)
	case v.Value.Kind() == windows.String:
		t.text = v.Value.Str()
	}
	return t
}

func (t *token) isAll() bool { return t.variable != nil && t.variable.All }

// variable reads a variable as an operand.
func (p *parser) variable() (expr, error) {
	t := p.take()
	if t.isAll() {
		return nil, errorAt(t.pos, "", "%s can be All, so it is allowed only in a comparison such as x = %[1]s; for other uses, make the variable required", clip(t.text))
	}
	value := &literal{t.pos, t.variable.Value}
	if t.parameter > 0 {
		p.parameters[value] = t.parameter
	}
	return value, nil
}

// alwaysTrue returns the condition that replaces a comparison with All.
func alwaysTrue(pos Pos) expr {
	return &binaryExpr{pos, "=", &literal{pos, windows.BigintOf(1)}, &literal{pos, windows.BigintOf(1)}}
}
