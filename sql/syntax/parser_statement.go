package syntax

import (
	"slices"

	"github.com/gemello/gemello/windows/errkind"
)

// statement reads CREATE TABLE, or a query with the WITH before it. The steps
// of a WITH hold for all queries up to the next one, also after a semicolon.
func (p *parser) statement(s *Script) error {
	t := p.peek()
	switch {
	case p.is("CREATE"):
		table, err := p.createTable()
		s.Tables = append(s.Tables, table)
		return err
	case p.is("WITH"):
		st := &Statement{Pos: t.Pos}
		s.Statements = append(s.Statements, st)
		if err := p.steps(st); err != nil {
			return err
		}
	case !p.startsQuery():
		return p.misplaced()
	case len(s.Statements) == 0:
		s.Statements = append(s.Statements, &Statement{Pos: t.Pos})
	}
	queries, err := p.union()
	if err != nil {
		return err
	}
	if p.finite && slices.ContainsFunc(s.Statements, func(st *Statement) bool { return len(st.Queries) > 0 }) {
		return ErrorAt(queries[0].Pos, "", "a query over the past has only one result, but the script has a second SELECT; run each SELECT on its own, or combine them with UNION")
	}
	for _, q := range queries[1:] {
		if q.Into != nil {
			p.report(ErrorAt(q.Into.Pos, "", "INTO is not allowed after UNION; the INTO of the first SELECT applies to the whole union"))
		}
	}
	st := s.Statements[len(s.Statements)-1]
	st.Queries = append(st.Queries, queries...)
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
	place, clause := places[t.Upper()]
	switch {
	case p.finite && (p.is("ORDER") || p.isLimit()) && p.at > 0:
		return ErrorAt(t.Pos, "ORDER BY and then LIMIT at the end of the last SELECT, before any closing bracket or semicolon", "%s is in the wrong place", t.Upper())
	case p.at == 0 || p.tokens[p.at-1].Is(";") && !clause:
		return p.unexpected("SELECT, WITH or CREATE TABLE")
	case !clause:
		return p.unexpected("another clause such as WHERE or GROUP BY, or the next SELECT")
	case p.tokens[p.at-1].Is(";"):
		return ErrorAt(p.tokens[p.at-1].Pos, "", "the semicolon ends the query before %s; remove the semicolon", t.Upper())
	}
	return ErrorAt(t.Pos, place, "%s is in the wrong place", t.Upper())
}

// steps reads WITH name AS (queries), ….
func (p *parser) steps(st *Statement) error {
	p.at++
	at := p.peek().Pos
	recursive := isName(p.ahead(1)) && p.word("RECURSIVE")
	if recursive && !p.postgres {
		return ErrorOf(errkind.NotSupported, at, "", "WITH RECURSIVE is not supported; for a series of times or numbers, use generate_series with 'gemello sql'")
	}
	for {
		n, err := p.handle("a step name")
		if err != nil {
			return err
		}
		c := Step{Pos: n.Pos, Name: n.Name, Recursive: recursive}
		if p.finite && p.isSymbol("(") && !p.startsQuery() {
			if c.Columns, err = p.columnNames(); err != nil {
				return err
			}
		}
		if err := p.need("AS"); err != nil {
			return err
		}
		_ = p.postgres && (p.word("MATERIALIZED") || p.words("NOT", "MATERIALIZED")) // a hint that changes no result
		if c.Queries, err = p.step(); err != nil {
			return err
		}
		st.With = append(st.With, c)
		comma := p.peek().Pos
		if !p.symbol(",") {
			break
		}
		if p.startsQuery() {
			p.report(ErrorAt(comma, "", "unexpected comma after the last WITH step; remove the comma"))
			break
		}
	}
	switch {
	case p.isSymbol(";"):
		p.report(ErrorAt(p.peek().Pos, "", "a SELECT must follow the WITH steps directly; remove the semicolon"))
		for p.symbol(";") {
		}
		if !p.startsQuery() {
			return errReported
		}
	case p.is("WITH"):
		return ErrorAt(p.peek().Pos, "", "unexpected second WITH; write WITH once, and separate the steps with commas")
	case !p.startsQuery():
		return p.unexpected("a comma and another step, or SELECT")
	}
	return nil
}

// step reads the queries of a step in their brackets. If they can't be read,
// it goes on after the closing one.
func (p *parser) step() ([]*Select, error) {
	open := p.at
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	queries, err := p.union()
	if err == nil {
		err = p.needSymbol(")")
	}
	for _, q := range queries {
		q.Planned = q.Planned || p.finite && q.IsOrdered()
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
		case t.Is("("):
			depth++
		case t.Is(")"):
			if depth--; depth == 0 {
				p.at = max(p.at, i+1)
				return p.at == i+1
			}
		}
	}
	return false
}

func (p *parser) createTable() (*CreateTable, error) {
	t := &CreateTable{Pos: p.take().Pos}
	if err := p.need("TABLE"); err != nil {
		return t, err
	}
	n, err := p.handle("a table name")
	if err != nil {
		return t, err
	}
	t.Name = n.Name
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
		t.Columns = append(t.Columns, ColumnDef{n.Name, k})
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
