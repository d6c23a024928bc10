package sql

import "slices"

// statement reads CREATE TABLE, or a query with the WITH before it. The steps
// of a WITH hold for all queries up to the next one, also after a semicolon.
func (p *parser) statement(s *script) error {
	t := p.peek()
	switch {
	case p.is("CREATE"):
		table, err := p.createTable()
		s.tables = append(s.tables, table)
		return err
	case p.is("WITH"):
		st := &statement{pos: t.pos}
		s.statements = append(s.statements, st)
		if err := p.steps(st); err != nil {
			return err
		}
	case !p.startsQuery():
		return p.misplaced()
	case len(s.statements) == 0:
		s.statements = append(s.statements, &statement{pos: t.pos})
	}
	queries, err := p.union()
	if err != nil {
		return err
	}
	if p.finite && slices.ContainsFunc(s.statements, func(st *statement) bool { return len(st.queries) > 0 }) {
		return errorAt(queries[0].pos, "", "a query over the past has only one result, but the script has a second SELECT; run each SELECT on its own, or combine them with UNION")
	}
	for _, q := range queries[1:] {
		if q.into != nil {
			p.report(errorAt(q.into.pos, "", "INTO is not allowed after UNION; the INTO of the first SELECT applies to the whole union"))
		}
	}
	st := s.statements[len(s.statements)-1]
	st.queries = append(st.queries, queries...)
	return nil
}

// places says where the clauses stand that can't stand after a query.
var places = map[string]string{
	"INTO": "INTO between SELECT and FROM", "FROM": "only one FROM per SELECT",
	"JOIN": "JOIN before WHERE", "INNER": "JOIN before WHERE", "LEFT": "JOIN before WHERE",
	"CROSS": "CROSS APPLY before WHERE", "OUTER": "OUTER APPLY before WHERE",
	"TIMESTAMP": "TIMESTAMP BY directly after the source in FROM", "PARTITION": "PARTITION BY directly after the source in FROM",
	"WHERE": "WHERE before GROUP BY and HAVING", "GROUP": "GROUP BY before HAVING and HOLD", "HAVING": "only one HAVING per SELECT",
	"UNION": "UNION between two queries",
}

// misplaced refuses what can't begin a statement.
func (p *parser) misplaced() error {
	t := p.peek()
	place, clause := places[t.upper()]
	switch {
	case p.finite && (p.is("ORDER") || p.isLimit()) && p.at > 0:
		return errorAt(t.pos, "ORDER BY and then LIMIT at the end of the last SELECT, before any closing bracket or semicolon", "%s is in the wrong place", t.upper())
	case p.at == 0 || p.tokens[p.at-1].is(";") && !clause:
		return p.unexpected("SELECT, WITH or CREATE TABLE")
	case !clause:
		return p.unexpected("another clause such as WHERE or GROUP BY, or the next SELECT")
	case p.tokens[p.at-1].is(";"):
		return errorAt(p.tokens[p.at-1].pos, "", "the semicolon ends the query before %s; remove the semicolon", t.upper())
	}
	return errorAt(t.pos, place, "%s is in the wrong place", t.upper())
}

// steps reads WITH name AS (queries), ….
func (p *parser) steps(st *statement) error {
	if p.at++; p.is("RECURSIVE") && isName(p.ahead(1)) {
		return errorAt(p.peek().pos, "", "WITH RECURSIVE is not supported; for a series of times or numbers, use generate_series with 'gemello sql'")
	}
	for {
		n, err := p.handle("a step name")
		if err != nil {
			return err
		}
		c := cte{pos: n.pos, name: n.name}
		if p.finite && p.isSymbol("(") && !p.startsQuery() {
			if c.columns, err = p.columnNames(); err != nil {
				return err
			}
		}
		if err := p.need("AS"); err != nil {
			return err
		}
		_ = p.postgres && (p.word("MATERIALIZED") || p.words("NOT", "MATERIALIZED")) // a hint that changes no result
		if c.queries, err = p.step(); err != nil {
			return err
		}
		st.with = append(st.with, c)
		comma := p.peek().pos
		if !p.symbol(",") {
			break
		}
		if p.startsQuery() {
			p.report(errorAt(comma, "", "unexpected comma after the last WITH step; remove the comma"))
			break
		}
	}
	switch {
	case p.isSymbol(";"):
		p.report(errorAt(p.peek().pos, "", "a SELECT must follow the WITH steps directly; remove the semicolon"))
		for p.symbol(";") {
		}
		if !p.startsQuery() {
			return errReported
		}
	case p.is("WITH"):
		return errorAt(p.peek().pos, "", "unexpected second WITH; write WITH once, and separate the steps with commas")
	case !p.startsQuery():
		return p.unexpected("a comma and another step, or SELECT")
	}
	return nil
}

// step reads the queries of a step in their brackets. If they can't be read,
// it goes on after the closing one.
func (p *parser) step() ([]*selectStmt, error) {
	open := p.at
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	queries, err := p.union()
	if err == nil {
		err = p.needSymbol(")")
	}
	for _, q := range queries {
		q.planned = q.planned || p.finite && q.isOrdered()
	}
	if err != nil {
		p.report(err)
		// With brackets that don't match, all that follows is in doubt.
		if !p.leave(open) || !p.isSymbol(",") && !p.startsQuery() {
			return nil, errReported
		}
	}
	return queries, nil
}

// leave moves after the bracket that closes an open one.
func (p *parser) leave(open int) bool {
	depth := 0
	for i := open; i < len(p.tokens); i++ {
		switch t := &p.tokens[i]; {
		case t.is("("):
			depth++
		case t.is(")"):
			if depth--; depth == 0 {
				p.at = max(p.at, i+1)
				return p.at == i+1
			}
		}
	}
	return false
}

func (p *parser) createTable() (*createTable, error) {
	t := &createTable{pos: p.take().pos}
	if err := p.need("TABLE"); err != nil {
		return t, err
	}
	n, err := p.handle("a table name")
	if err != nil {
		return t, err
	}
	t.name = n.name
	if err := p.needSymbol("("); err != nil {
		return t, err
	}
	for {
		n, err := p.name("a column name")
		if err != nil {
			return t, err
		}
		k, err := p.typeName()
		if err != nil {
			return t, err
		}
		t.columns = append(t.columns, columnDef{n.name, k})
		if p.symbol(")") {
			return t, nil
		}
		if !p.symbol(",") {
			return t, p.unexpected("',' or ')'")
		}
		if p.symbol(")") {
			return t, nil
		}
	}
}
