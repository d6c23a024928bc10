package sql

func (p *parser) query() (*selectStmt, error) {
	q := &selectStmt{pos: p.peek().pos}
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
		q.items = append(q.items, item)
		if !p.symbol(",") {
			break
		}
	}
	if p.word("INTO") {
		n, err := p.handle("an output name")
		if err != nil {
			return nil, err
		}
		q.into = &n
	}
	var err error
	switch {
	case p.word("FROM"):
		err = p.sources(q)
	case q.into != nil:
		err = p.unexpected("FROM")
	case p.finite && p.endsItems():
		q.from, q.planned = &sourceItem{pos: q.pos}, true
	default:
		err = p.unexpected("',', INTO or FROM")
	}
	if err != nil {
		return nil, err
	}
	if p.word("WHERE") {
		if q.where, err = p.expr(); err != nil {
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
			q.group = append(q.group, g)
			if !p.symbol(",") {
				break
			}
		}
		if _, ok := windowWord(p.peek().upper()); ok {
			return nil, p.unexpected("a comma before the window")
		}
	}
	if err := p.hold(q); err != nil {
		return nil, err
	}
	if p.word("HAVING") {
		if q.having, err = p.expr(); err != nil {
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
func (p *parser) top(q *selectStmt) error {
	bracket := p.ahead(1).is("(") && p.ahead(2).kind == tokNumber && p.ahead(3).is(")")
	if !p.is("TOP") || p.ahead(1).kind != tokNumber && !bracket {
		return nil
	}
	p.at++
	p.symbol("(")
	n, err := p.integer("an integer", false)
	if err != nil {
		return err
	}
	q.top = &n
	if bracket {
		p.at++
	}
	return nil
}

// emission reads HOLD, WINDOW BOUNDS START, EMIT and GRACE, each at most once.
func (p *parser) emission(q *selectStmt) error {
	for {
		if err := p.hold(q); err != nil {
			return err
		}
		t := p.peek()
		switch {
		case p.is("WINDOW") && q.bounds == nil:
			p.at++
			if err := p.need("BOUNDS"); err != nil {
				return err
			}
			if err := p.need("START"); err != nil {
				return err
			}
			q.bounds = &t.pos
		case p.is("EMIT") && q.emit == nil:
			p.at++
			q.emit = &emitClause{pos: t.pos}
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
			q.emit.early, q.emit.every = true, d
			q.emit.wall = p.word("WALL")
		case p.is("GRACE") && q.grace == nil:
			p.at++
			d, err := p.duration()
			if err != nil {
				return err
			}
			q.grace = &d
		default:
			return nil
		}
	}
}

func (p *parser) selectItem() (selectItem, error) {
	t := p.peek()
	item := selectItem{pos: t.pos}
	if path, ok := p.starPath(); ok {
		item.star, item.qualifier = true, path
		return item, nil
	}
	if isName(t) && p.ahead(1).is("=") && !p.postgres {
		p.at += 2
		x, err := p.expr()
		item.alias, item.expr, p.assignments[t.pos] = t.text, x, true
		return item, err
	}
	x, err := p.expr()
	if err != nil {
		return item, err
	}
	item.expr = x
	if p.is("AS") && p.ahead(1).kind == tokString {
		p.at++
		if item.alias = p.take().text; item.alias == "" {
			return item, errorAt(t.pos, "a column name", "the alias is empty")
		}
		return item, nil
	}
	if p.word("AS") {
		if !isName(p.peek()) && !(p.postgres && p.peek().kind == tokName) {
			return item, p.noName("a name")
		}
		item.alias = p.columnName()
		return item, nil
	}
	if err := p.refuseSubscript(); err != nil {
		return item, err
	}
	if isName(p.peek()) && !(p.finite && p.endsItems()) {
		item.alias = p.columnName()
	} else if label := p.labels[x]; label != "" {
		item.alias, item.implied = label, true
	}
	return item, nil
}

// starPath takes *, alias.* or column.member.*, and returns what stands before
// the star.
func (p *parser) starPath() ([]string, bool) {
	var path []string
	n := 0
	for !p.ahead(n).is("*") {
		t := p.ahead(n)
		if !isName(t) && (n == 0 || t.kind != tokName) || !p.ahead(n+1).is(".") {
			return nil, false
		}
		path = append(path, t.text)
		n += 2
	}
	p.at += n + 1
	return path, true
}
