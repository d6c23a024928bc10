package query

// Variable is the value of @name in a query. The lexer makes one token of it, whatever it contains, so a
// value cannot change the structure of the query.
type Variable struct {
	Value Value
	// All makes the comparison x = @name true for every row. Any other use is then an error.
	All bool
}

// Variables looks up a variable by its name without the @. The error says why the query cannot use it.
type Variables func(name string) (Variable, error)

// ParseWith is like [Parse] for a query that may have variables.
func ParseWith(text string, variables Variables) (*Query, error) {
	p, err := newParser(text, false)
	if err != nil {
		return nil, err
	}
	p.lexer.variables = variables // the first token, which is read already, must be SELECT
	q, err := p.query()
	if err != nil {
		return nil, err
	}
	return q, nil
}

// variable reads @name.
func (l *lexer) variable() (token, *Error) {
	start := l.at
	l.at += 1 + nameLen(l.in[start+1:])
	v, err := l.variables(l.in[start+1 : l.at])
	if err != nil {
		return token{}, errorAt(l.in, start, "%s", err)
	}
	return token{kind: tokenVariable, text: l.in[start:l.at], variable: &v, at: start, end: l.at}, nil
}

func (t *token) isAll() bool { return t.kind == tokenVariable && t.variable.All }

// variable reads a variable as an operand.
func (p *parser) variable() (Expr, error) {
	if p.tok.isAll() {
		return nil, p.misplacedAll(p.tok)
	}
	x := &Const{p.tok.variable.Value}
	return x, p.advance()
}

func (p *parser) misplacedAll(t token) error {
	return p.failAt(t.at, "%s can be All, so it is allowed only in a comparison such as x = %[1]s; for other uses, make the variable required", clip(t.text))
}

// allEquals reads @name = x, where the variable is All.
func (p *parser) allEquals() (Expr, error) {
	all := p.tok
	if err := p.advance(); err != nil {
		return nil, err
	}
	if !p.tok.is("=") {
		return nil, p.misplacedAll(all)
	}
	_, err := p.right(Equal, nil, p.sum)
	return &Const{OfBool(true)}, err
}

// equals reads the rest of x = y.
func (p *parser) equals(x Expr) (Expr, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	if p.tok.isAll() {
		return &Const{OfBool(true)}, p.advance()
	}
	y, err := p.sum()
	return &Binary{Equal, x, y}, err
}
