package syntax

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
func (l *Lexer) variable(rest string) Token {
	t := Token{Kind: TokenString, Pos: l.Pos()}
	n := 1 + NameLength(rest[1:])
	l.advance(n)
	v, err := l.o.Variables(rest[1:n])
	if err != nil {
		return invalid(ErrorAt(t.Pos, "", "%s", err))
	}
	switch t.variable = &v; {
	case v.All:
		t.Text = rest[:n]
	case v.Value.Kind() == windows.Bigint && v.Value.Bigint() >= 0:
		t.Kind, t.Text = TokenNumber, strconv.FormatInt(v.Value.Bigint(), 10)
	case v.Value.Kind() == windows.String:
		t.Text = v.Value.Str()
	}
	return t
}

func (t *Token) isAll() bool { return t.variable != nil && t.variable.All }

// variable reads a variable as an operand.
func (p *parser) variable() (Expr, error) {
	t := p.take()
	if t.isAll() {
		return nil, ErrorAt(t.Pos, "", "%s can be All, so it is allowed only in a comparison such as x = %[1]s; for other uses, make the variable required", Clip(t.Text))
	}
	value := &Literal{Pos: t.Pos, Value: t.variable.Value}
	if t.parameter > 0 {
		p.Parameters[value] = t.parameter
	}
	return value, nil
}

// AlwaysTrue returns the condition that replaces a comparison with All.
func AlwaysTrue(pos Pos) Expr {
	return &BinaryExpr{pos, "=", &Literal{Pos: pos, Value: windows.BigintOf(1)}, &Literal{Pos: pos, Value: windows.BigintOf(1)}}
}
