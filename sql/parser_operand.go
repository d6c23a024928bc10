package sql

import (
	"strings"

	"github.com/gemello/gemello/windows"
)

// primary reads an operand with the members of a record that it gives.
func (p *parser) primary() (expr, error) {
	x, err := p.operand()
	if err != nil || !p.isSymbol(".") || !p.hasMembers(x) {
		return x, err
	}
	var path []string
	for p.symbol(".") {
		name, err := p.member()
		if err != nil {
			return nil, err
		}
		path = append(path, name)
	}
	return membersOf(x, path...), nil
}

// membersOf returns the member of x at a path.
func membersOf(x expr, path ...string) expr {
	switch x := released(x).(type) {
	case *columnRef:
		return &columnRef{Pos: x.Pos, path: append(x.path, path...)}
	case *memberExpr:
		return &memberExpr{x.Pos, x.x, append(x.path, path...)}
	}
	return &memberExpr{x.position(), x, path}
}

// hasMembers reports whether a dot after x can begin a member: x is a call, or
// stands in parentheses.
func (p *parser) hasMembers(x expr) bool {
	_, called := x.(*call)
	return called || p.tokens[p.at-1].is(")")
}

// member reads a name after a dot. Nothing but a name can stand there, so that
// keywords need no brackets.
func (p *parser) member() (string, error) {
	t := p.peek()
	if t.kind != tokName && !isName(t) {
		return "", p.unexpected("a name")
	}
	p.at++
	return t.text, p.node(t.pos)
}

func (p *parser) operand() (expr, error) {
	t := p.peek()
	if err := p.node(t.pos); err != nil {
		return nil, err
	}
	if t.variable != nil {
		return p.variable()
	}
	switch t.kind {
	case tokNumber:
		return p.numeral(t.pos, "")
	case tokString:
		p.at++
		return &literal{t.pos, windows.StringOf(t.text)}, nil
	case tokSymbol:
		if p.isSubquery() {
			return p.subquery(t.pos, scalarSubquery)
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
	case tokName:
		called := p.ahead(1).kind == tokSymbol && p.ahead(1).text == "("
		switch word := t.upper(); {
		case word == "NULL":
			p.at++
			return &literal{t.pos, windows.Value{}}, nil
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
func (p *parser) reference() (expr, error) {
	t := p.peek()
	if !isName(t) {
		return nil, p.noName("an expression")
	}
	p.at++
	path := []string{t.text}
	plain := t.kind == tokName
	for p.isSymbol(".") {
		p.at++
		plain = plain && p.peek().kind == tokName
		name, err := p.member()
		if err != nil {
			return nil, err
		}
		path = append(path, name)
	}
	called := p.isSymbol("(")
	if t.kind == tokName && len(path) == 2 && strings.EqualFold(path[0], "system") {
		name := systemName(path[1])
		if name == "" {
			return nil, errorAt(t.pos, "System.Timestamp(), System.WindowStart(), System.WindowEnd(), or [system] if you mean a column",
				"System.%s does not exist", clip(path[1]))
		}
		c := &call{Pos: t.pos, name: name}
		p.current.streams = true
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
	if p.postgres && called && len(path) == 2 && equalNames(path[0], "pg_catalog") {
		path = path[1:]
	}
	if called && plain && len(path) <= 2 {
		return p.call(t.pos, strings.Join(path, "."))
	}
	if p.postgres && p.tokens[p.at-1].kind == tokQuoted {
		p.exactNames[t.pos] = true
	}
	column := &columnRef{Pos: t.pos, path: path}
	if t.kind == tokName && len(path) == 1 && isTruthName(t.text) {
		return &corrected{t.pos, column, &literal{t.pos, windows.BitOf(equalNames(t.text, "true"))}}, nil
	}
	return column, nil
}

// isTruthName reports whether a name is a literal unless it is quoted.
func isTruthName(name string) bool { return equalNames(name, "true") || equalNames(name, "false") }

func systemName(name string) string {
	for _, n := range []string{"Timestamp", "WindowStart", "WindowEnd", "Window"} {
		if strings.EqualFold(n, name) {
			return "System." + n
		}
	}
	return ""
}

func (p *parser) caseExpr() (expr, error) {
	c := &caseExpr{Pos: p.take().pos}
	var err error
	if !p.is("WHEN") {
		if c.operand, err = p.expr(); err != nil {
			return nil, err
		}
	}
	for p.word("WHEN") {
		var w when
		if c.operand == nil {
			w.cond, err = p.expr()
		} else {
			w.cond, err = p.value(p.expr)
		}
		if err != nil {
			return nil, err
		}
		if err := p.need("THEN"); err != nil {
			return nil, err
		}
		if w.then, err = p.value(p.expr); err != nil {
			return nil, err
		}
		c.whens = append(c.whens, w)
	}
	if len(c.whens) == 0 {
		return nil, p.unexpected("WHEN")
	}
	if p.word("ELSE") {
		if c.other, err = p.value(p.expr); err != nil {
			return nil, err
		}
	}
	return c, p.need("END")
}
