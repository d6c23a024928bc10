package syntax

import (
	"slices"
	"strconv"

	"github.com/gemello/gemello/windows/errkind"
)

// startsQuery reports whether a query follows, maybe in brackets.
func (p *parser) startsQuery() bool { return p.startsQueryAt(0) }

// startsQueryAt is startsQuery for the n-th token ahead.
func (p *parser) startsQueryAt(n int) bool {
	first := n
	for p.ahead(n).Is("(") {
		n++
	}
	word := p.ahead(n).Upper()
	return word == "SELECT" || p.finite && (word == "WITH" && n > first || word == "VALUES" && p.ahead(n+1).Is("("))
}

// union reads queries joined by UNION, and in a finite script also by EXCEPT and INTERSECT. It returns a
// list of queries whose rows are all kept. Anything else becomes one SELECT * from a subquery.
func (p *parser) union() ([]*Select, error) {
	if p.finite && p.is("WITH") {
		return p.nestedSteps()
	}
	list, err := p.setOperations(p.intersection, "UNION", "EXCEPT")
	if err != nil || !p.finite || !list[len(list)-1].Bracketed || !p.endsItems() {
		return list, err
	}
	whole := selectAll(&SourceItem{Pos: list[0].Pos, Sub: list})
	defer p.within(whole)()
	if err := p.ordering(whole); err != nil || whole.Ordering.IsZero() {
		return list, err
	}
	return []*Select{whole}, nil
}

func (p *parser) intersection() ([]*Select, error) {
	return p.setOperations(p.unionPart, "INTERSECT")
}

// selectAll returns a SELECT * that only a binder can compile.
func selectAll(from *SourceItem) *Select {
	return &Select{Pos: from.Pos, Items: []SelectItem{{Pos: from.Pos, Star: true}}, From: from, FiniteClauses: FiniteClauses{Planned: true}}
}

// setOperations reads operand {operator operand}, grouping to the left.
func (p *parser) setOperations(operand func() ([]*Select, error), operators ...string) ([]*Select, error) {
	list, err := operand()
	for err == nil && slices.Contains(operators, p.peek().Upper()) && (p.is("UNION") || p.finite && p.endsItems()) {
		t := p.take()
		all := p.word("ALL")
		distinct := !all && (p.finite && p.word("DISTINCT") || p.postgres || t.Upper() != "UNION")
		if last := list[len(list)-1]; !last.Bracketed && !last.Ordering.IsZero() {
			return nil, ErrorAt(last.Ordering.Pos, "", "ORDER BY and LIMIT cannot stand before %s; write them after the last SELECT, or put this SELECT in brackets", t.Upper())
		}
		if all && t.Upper() != "UNION" {
			return nil, ErrorOf(errkind.NotSupported, t.Pos, "", "%s ALL is not supported; remove ALL, or count the rows of each side with GROUP BY", t.Upper())
		}
		var right []*Select
		if right, err = operand(); err != nil {
			return nil, err
		}
		if distinct {
			list, err = []*Select{setOf(t.Upper(), list, right)}, p.node(t.Pos)
			continue
		}
		if right[0].Union = true; !all {
			p.warnOfUnion(t.Pos, list[len(list)-1], right[0])
		}
		list = append(list, right...)
	}
	return list, err
}

// setOf returns the query of a set operation, and moves the ORDER BY and LIMIT after its last SELECT there.
func setOf(operator string, left, right []*Select) *Select {
	whole := selectAll(&SourceItem{Pos: left[0].Pos, FiniteSource: FiniteSource{Set: &SetOperation{operator, [2][]*Select{left, right}}}})
	if last := right[len(right)-1]; !last.Bracketed {
		whole.Ordering, last.Ordering = last.Ordering, Ordering{}
	}
	return whole
}

func (p *parser) unionPart() ([]*Select, error) {
	if p.finite && p.is("VALUES") {
		return p.values()
	}
	if !p.isSymbol("(") {
		follows := p.at > 0 && slices.Contains([]string{"UNION", "ALL"}, p.tokens[p.at-1].Upper())
		q, err := p.query()
		if err != nil {
			return nil, err
		}
		p.warnOfAssignments(q, !p.finite || follows || p.is("UNION"))
		return []*Select{q}, nil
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
	if all, _ := OrderingOf(list); len(list) > 1 && !all.IsZero() {
		list = []*Select{selectAll(&SourceItem{Pos: list[0].Pos, Sub: list})}
	}
	list[len(list)-1].Bracketed = true
	return list, p.needSymbol(")")
}

// nestedSteps reads a query that begins with WITH inside brackets.
func (p *parser) nestedSteps() ([]*Select, error) {
	st := &Statement{Pos: p.peek().Pos}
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
	if len(list) > 1 || list[0].With != nil {
		list = []*Select{selectAll(&SourceItem{Pos: st.Pos, Sub: list})}
	}
	list[0].With, list[0].Planned = st.With, true
	return list, nil
}

// values reads VALUES (…), (…) as a union of queries without FROM.
func (p *parser) values() (list []*Select, err error) {
	p.at++
	for more := true; more; more = p.symbol(",") {
		q := selectAll(&SourceItem{Pos: p.peek().Pos})
		leave := p.within(q)
		row, err := p.inList()
		if leave(); err != nil {
			return nil, err
		}
		q.Items, q.Bracketed = nil, true
		for i, x := range row {
			q.Items = append(q.Items, SelectItem{Pos: x.Position(), Expr: x, Alias: "column" + strconv.Itoa(i+1)})
		}
		list = append(list, q)
	}
	return list, nil
}
