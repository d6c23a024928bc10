package syntax

func (p *parser) query() (*Select, error) {
	q := &Select{Pos: p.peek().Pos}
	defer p.within(q)()
	if err := p.need("SELECT"); err != nil {
		return nil, err
	}
	if err := p.top(q); err != nil {
		return nil, err
	}
	if err := p.distinct(q); err != nil {
		return nil, err
	}
	for {
		item, err := p.selectItem()
		if err != nil {
			return nil, err
		}
		q.Items = append(q.Items, item)
		if !p.symbol(",") {
			break
		}
	}
	if p.word("INTO") {
		n, err := p.handle("an output name")
		if err != nil {
			return nil, err
		}
		q.Into = &n
	}
	var err error
	switch {
	case p.word("FROM"):
		err = p.sources(q)
	case q.Into != nil:
		err = p.unexpected("FROM")
	case p.finite && p.endsItems():
		q.From, q.Planned = &SourceItem{Pos: q.Pos}, true
	default:
		err = p.unexpected("',', INTO or FROM")
	}
	if err != nil {
		return nil, err
	}
	if p.word("WHERE") {
		if q.Where, err = p.expr(); err != nil {
			return nil, err
		}
	}
	if p.word("GROUP") {
		if err := p.need("BY"); err != nil {
			return nil, err
		}
		for {
			g, err := p.groupItem()
			if err != nil {
				return nil, err
			}
			q.Group = append(q.Group, g)
			if !p.symbol(",") {
				break
			}
		}
		if _, ok := WindowWord(p.peek().Upper()); ok {
			return nil, p.unexpected("a comma before the window")
		}
	}
	if err := p.hold(q); err != nil {
		return nil, err
	}
	if p.word("HAVING") {
		if q.Having, err = p.expr(); err != nil {
			return nil, err
		}
	}
	if err := p.namedWindows(q); err != nil {
		return nil, err
	}
	if err := p.emission(q); err != nil {
		return nil, err
	}
	if err := p.ordering(q); err != nil {
		return nil, err
	}
	if p.finite {
		return q, p.finish(q)
	}
	return q, nil
}

// top reads TOP n or TOP (n).
func (p *parser) top(q *Select) error {
	bracket := p.ahead(1).Is("(") && p.ahead(2).Kind == TokenNumber && p.ahead(3).Is(")")
	if !p.is("TOP") || p.ahead(1).Kind != TokenNumber && !bracket {
		return nil
	}
	p.at++
	p.symbol("(")
	n, err := p.integer("an integer", false)
	if err != nil {
		return err
	}
	q.Top = &n
	if bracket {
		p.at++
	}
	return nil
}

// emission reads HOLD, WINDOW BOUNDS START, EMIT and GRACE, each at most once.
func (p *parser) emission(q *Select) error {
	for {
		if err := p.hold(q); err != nil {
			return err
		}
		t := p.peek()
		switch {
		case p.is("WINDOW") && q.Bounds == nil:
			p.at++
			if err := p.need("BOUNDS"); err != nil {
				return err
			}
			if err := p.need("START"); err != nil {
				return err
			}
			q.Bounds = &t.Pos
		case p.is("EMIT") && q.Emit == nil:
			p.at++
			q.Emit = &EmitClause{Pos: t.Pos}
			if p.word("FINAL") {
				continue
			}
			if !p.word("EARLY") {
				return p.unexpected("FINAL or EARLY EVERY")
			}
			if err := p.need("EVERY"); err != nil {
				return err
			}
			d, err := p.duration()
			if err != nil {
				return err
			}
			q.Emit.Early, q.Emit.Every = true, d
			q.Emit.Wall = p.word("WALL")
		case p.is("GRACE") && q.Grace == nil:
			p.at++
			d, err := p.duration()
			if err != nil {
				return err
			}
			q.Grace = &d
		default:
			return nil
		}
	}
}

func (p *parser) selectItem() (SelectItem, error) {
	t := p.peek()
	item := SelectItem{Pos: t.Pos}
	second := p.ahead(2)
	if path, ok := p.starPath(); ok {
		item.Star, item.Qualifier = true, path
		item.Bracketed = len(path) > 1 && isBracketedBuiltin(second)
		return item, nil
	}
	if isName(t) && p.ahead(1).Is("=") && !p.postgres {
		p.at += 2
		x, err := p.expr()
		item.Alias, item.Expr, p.assignments[t.Pos] = t.Text, x, true
		return item, err
	}
	x, err := p.expr()
	if err != nil {
		return item, err
	}
	item.Expr = x
	if p.is("AS") && p.ahead(1).Kind == TokenString {
		p.at++
		if item.Alias = p.take().Text; item.Alias == "" {
			return item, ErrorAt(t.Pos, "a column name", "the alias is empty")
		}
		return item, nil
	}
	if p.word("AS") {
		if !isName(p.peek()) && !(p.postgres && p.peek().Kind == TokenName) {
			return item, p.noName("a name")
		}
		item.Alias = p.columnName()
		return item, nil
	}
	if err := p.refuseSubscript(); err != nil {
		return item, err
	}
	if isName(p.peek()) && !(p.finite && p.endsItems()) {
		item.Alias = p.columnName()
	} else if label := p.labels[x]; label != "" {
		item.Alias, item.Implied = label, true
	}
	return item, nil
}

// starPath takes *, alias.* or column.member.*, and returns what stands before
// the star.
func (p *parser) starPath() ([]string, bool) {
	var path []string
	n := 0
	for !p.ahead(n).Is("*") {
		t := p.ahead(n)
		if !isName(t) && (n == 0 || t.Kind != TokenName) || !p.ahead(n+1).Is(".") {
			return nil, false
		}
		path = append(path, t.Text)
		n += 2
	}
	p.at += n + 1
	return path, true
}
