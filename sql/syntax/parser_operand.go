package syntax

import (
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// primary reads an operand with the members of a record that it gives.
func (p *parser) primary() (Expr, error) {
	x, err := p.operand()
	if err != nil || !p.isSymbol(".") || !p.hasMembers(x) {
		return x, err
	}
	var path []string
	isBracketed := isBracketedBuiltin(p.ahead(1))
	for p.symbol(".") {
		name, err := p.member()
		if err != nil {
			return nil, err
		}
		path = append(path, name)
	}

	member := membersOf(x, path...)
	if column, ok := member.(*ColumnRef); ok && len(column.Path) == len(path)+1 { // as in (a).[$time]
		column.Bracketed = isBracketed
	}
	return member, nil
}

// isBracketedBuiltin reports whether a token is [$time] or [$tags], in any kind of quotes.
func isBracketedBuiltin(t *Token) bool {
	return t.Kind != TokenName && (EqualNames(t.Text, MeasuredText) || EqualNames(t.Text, TagsText))
}

// membersOf returns the member of x at a path.
func membersOf(x Expr, path ...string) Expr {
	switch x := InPlan(x).(type) {
	case *ColumnRef:
		return &ColumnRef{Pos: x.Pos, Path: append(x.Path, path...), Bracketed: x.Bracketed}
	case *MemberExpr:
		return &MemberExpr{x.Pos, x.X, append(x.Path, path...)}
	}
	return &MemberExpr{x.Position(), x, path}
}

// hasMembers reports whether a dot after x can begin a member: x is a call, or
// stands in parentheses.
func (p *parser) hasMembers(x Expr) bool {
	_, called := x.(*Call)
	return called || p.tokens[p.at-1].Is(")")
}

// member reads a name after a dot. Nothing but a name can stand there, so that
// keywords need no brackets.
func (p *parser) member() (string, error) {
	t := p.peek()
	if t.Kind != TokenName && !isName(t) {
		return "", p.unexpected("a name")
	}
	p.at++
	return t.Text, p.node(t.Pos)
}

func (p *parser) operand() (Expr, error) {
	t := p.peek()
	if err := p.node(t.Pos); err != nil {
		return nil, err
	}
	if t.variable != nil {
		return p.variable()
	}
	switch t.Kind {
	case TokenNumber:
		return p.numeral(t.Pos, "")
	case TokenString:
		p.at++
		return &Literal{Pos: t.Pos, Value: windows.StringOf(t.Text)}, nil
	case TokenSymbol:
		if p.isSubquery() {
			return p.subquery(t.Pos, ScalarSubquery)
		}
		if p.symbol("(") {
			x, err := p.expr()
			if err == nil && p.finite && p.isSymbol(",") {
				x, err = p.rowOf(x)
			}
			if err != nil {
				return nil, err
			}
			return x, p.needSymbol(")")
		}
		return nil, p.unexpected("an expression")
	case TokenName:
		called := p.ahead(1).Kind == TokenSymbol && p.ahead(1).Text == "("
		switch word := t.Upper(); {
		case word == "NULL":
			p.at++
			return &Literal{Pos: t.Pos, Value: windows.Value{}}, nil
		case word == "CASE":
			return p.caseExpr()
		case (word == "CAST" || word == "TRY_CAST") && called:
			return p.cast(word == "TRY_CAST")
		}
		if x, ok, err := p.everydayOperand(); ok {
			return x, err
		}
	}
	return p.reference()
}

// reference reads a column path, a call, or System.Timestamp.
func (p *parser) reference() (Expr, error) {
	t := p.peek()
	if !isName(t) {
		return nil, p.noName("an expression")
	}
	p.at++
	path := []string{t.Text}
	plain, isBracketed := t.Kind == TokenName, p.isSymbol(".") && isBracketedBuiltin(p.ahead(1))
	for p.isSymbol(".") {
		p.at++
		plain = plain && p.peek().Kind == TokenName
		name, err := p.member()
		if err != nil {
			return nil, err
		}
		path = append(path, name)
	}
	called := p.isSymbol("(")
	if t.Kind == TokenName && len(path) == 2 && strings.EqualFold(path[0], "system") {
		name := systemName(path[1])
		if name == "" {
			return nil, ErrorOf(errkind.UnknownColumn, t.Pos, "System.Timestamp(), System.WindowStart(), System.WindowEnd(), or [system] if you mean a column",
				"System.%s does not exist", Clip(path[1]))
		}
		c := &Call{Pos: t.Pos, Name: name}
		p.current.Streams = true
		if called {
			p.at++
			if err := p.needSymbol(")"); err != nil {
				return nil, err
			}
		}
		if name == "System.Window" {
			if !p.symbol(".") || !p.word("ID") {
				return nil, p.unexpected(".Id")
			}
		}
		return c, nil
	}
	if called && (plain || (p.postgres && len(path) == 1 && NameLength(t.Text) == len(t.Text))) && len(path) <= 2 {
		return p.call(t.Pos, strings.Join(path, "."))
	}
	if p.postgres && p.tokens[p.at-1].Kind == TokenQuoted {
		p.ExactNames[t.Pos] = true
	}
	column := &ColumnRef{Pos: t.Pos, Path: path, Bracketed: isBracketed}
	if t.Kind == TokenName && len(path) == 1 && isTruthName(t.Text) {
		return &Literal{Pos: t.Pos, Value: windows.BitOf(EqualNames(t.Text, "true")), InPlan: column}, nil
	}
	return column, nil
}

// isTruthName reports whether a name is a literal unless it is quoted.
func isTruthName(name string) bool { return EqualNames(name, "true") || EqualNames(name, "false") }

func systemName(name string) string {
	for _, n := range []string{"Timestamp", "WindowStart", "WindowEnd", "Window"} {
		if strings.EqualFold(n, name) {
			return "System." + n
		}
	}
	return ""
}

func (p *parser) caseExpr() (Expr, error) {
	c := &CaseExpr{Pos: p.take().Pos}
	var err error
	if !p.is("WHEN") {
		if c.Operand, err = p.expr(); err != nil {
			return nil, err
		}
	}
	for p.word("WHEN") {
		var w When
		if c.Operand == nil {
			w.Cond, err = p.expr()
		} else {
			w.Cond, err = p.value(p.expr)
		}
		if err != nil {
			return nil, err
		}
		if err := p.need("THEN"); err != nil {
			return nil, err
		}
		if w.Then, err = p.value(p.expr); err != nil {
			return nil, err
		}
		c.Whens = append(c.Whens, w)
	}
	if len(c.Whens) == 0 {
		return nil, p.unexpected("WHEN")
	}
	if p.word("ELSE") {
		if c.Other, err = p.value(p.expr); err != nil {
			return nil, err
		}
	}
	return c, p.need("END")
}
