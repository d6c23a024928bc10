package sql

import "slices"

// startsQuery reports whether a query follows, maybe in brackets.
func (p *parser) startsQuery() bool { return p.startsQueryAt(0) }

// startsQueryAt is startsQuery for the n-th token ahead.
func (p *parser) startsQueryAt(n int) bool {
	first := n
	for p.ahead(n).is("(") {
		n++
	}
	word := p.ahead(n).upper()
	return word == "SELECT" || p.finite && (word == "WITH" && n > first || word == "VALUES" && p.ahead(n+1).is("("))
}

// union reads queries joined by UNION, and in a finite script also by EXCEPT and INTERSECT. It returns a
// list of queries whose rows are all kept. Anything else becomes one SELECT * from a subquery.
func (p *parser) union() ([]*selectStmt, error) {
	if p.finite && p.is("WITH") {
		return p.nestedSteps()
	}
	list, err := p.setOperations(p.intersection, "UNION", "EXCEPT")
	if err != nil || !p.finite || !list[len(list)-1].bracketed || !p.endsItems() {
		return list, err
	}
	whole := selectAll(&sourceItem{pos: list[0].pos, sub: list})
	defer p.within(whole)()
	if err := p.ordering(whole); err != nil || whole.ordering.isZero() {
		return list, err
	}
	return []*selectStmt{whole}, nil
}

func (p *parser) intersection() ([]*selectStmt, error) {
	return p.setOperations(p.unionPart, "INTERSECT")
}

// selectAll returns a SELECT * that only a binder can compile.
func selectAll(from *sourceItem) *selectStmt {
	return &selectStmt{pos: from.pos, items: []selectItem{{pos: from.pos, star: true}}, from: from, finiteClauses: finiteClauses{planned: true}}
}

// setOperations reads operand {operator operand}, grouping to the left.
func (p *parser) setOperations(operand func() ([]*selectStmt, error), operators ...string) ([]*selectStmt, error) {
	list, err := operand()
	for err == nil && slices.Contains(operators, p.peek().upper()) && (p.is("UNION") || p.finite && p.endsItems()) {
		t := p.take()
		all := p.word("ALL")
		distinct := !all && (p.finite && p.word("DISTINCT") || p.postgres || t.upper() != "UNION")
		if last := list[len(list)-1]; !last.bracketed && !last.ordering.isZero() {
			return nil, errorAt(last.ordering.pos, "", "ORDER BY and LIMIT cannot stand before %s; write them after the last SELECT, or put this SELECT in brackets", t.upper())
		}
		if all && t.upper() != "UNION" {
			return nil, errorAt(t.pos, "", "%s ALL is not supported; remove ALL, or count the rows of each side with GROUP BY", t.upper())
		}
		var right []*selectStmt
		if right, err = operand(); err != nil {
			return nil, err
		}
		if distinct {
			list, err = []*selectStmt{setOf(t.upper(), list, right)}, p.node(t.pos)
			continue
		}
		if right[0].union = true; !all {
			p.warnOfUnion(t.pos, list[len(list)-1], right[0])
		}
		list = append(list, right...)
	}
	return list, err
}

// setOf returns the query of a set operation, and moves the ORDER BY and LIMIT after its last SELECT there.
func setOf(operator string, left, right []*selectStmt) *selectStmt {
	whole := selectAll(&sourceItem{pos: left[0].pos, finiteSource: finiteSource{set: &setOperation{operator, [2][]*selectStmt{left, right}}}})
	if last := right[len(right)-1]; !last.bracketed {
		whole.ordering, last.ordering = last.ordering, ordering{}
	}
	return whole
}

func (p *parser) unionPart() ([]*selectStmt, error) {
	if p.finite && p.is("VALUES") {
		return p.values()
	}
	if !p.isSymbol("(") {
		follows := p.at > 0 && slices.Contains([]string{"UNION", "ALL"}, p.tokens[p.at-1].upper())
		q, err := p.query()
		if err != nil {
			return nil, err
		}
		p.warnOfAssignments(q, !p.finite || follows || p.is("UNION"))
		return []*selectStmt{q}, nil
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	p.at++
	list, err := p.union()
	if err != nil {
		return nil, err
	}
	if all, _ := orderingOf(list); len(list) > 1 && !all.isZero() {
		list = []*selectStmt{selectAll(&sourceItem{pos: list[0].pos, sub: list})}
	}
	list[len(list)-1].bracketed = true
	return list, p.needSymbol(")")
}

// nestedSteps reads a query that begins with WITH inside brackets.
func (p *parser) nestedSteps() ([]*selectStmt, error) {
	st := &statement{pos: p.peek().pos}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	if err := p.steps(st); err != nil {
		return nil, err
	}
	list, err := p.union()
	if err != nil {
		return nil, err
	}
	if len(list) > 1 || list[0].with != nil {
		list = []*selectStmt{selectAll(&sourceItem{pos: st.pos, sub: list})}
	}
	list[0].with, list[0].planned = st.with, true
	return list, nil
}

// values reads VALUES (…), (…) as a union of queries without FROM.
func (p *parser) values() (list []*selectStmt, err error) {
	p.at++
	for more := true; more; more = p.symbol(",") {
		q := selectAll(&sourceItem{pos: p.peek().pos})
		leave := p.within(q)
		row, err := p.inList()
		if leave(); err != nil {
			return nil, err
		}
		q.items, q.bracketed = nil, true
		for i, x := range row {
			q.items = append(q.items, selectItem{pos: x.position(), expr: x, alias: "column" + decimal(i+1)})
		}
		list = append(list, q)
	}
	return list, nil
}
