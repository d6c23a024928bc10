package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows/errkind"
)

// sources reads the source after FROM, and each JOIN and APPLY.
func (p *parser) sources(q *Select) error {
	var err error
	if q.From, err = p.sourceItem(); err != nil {
		return err
	}
	return p.joins(q)
}

// joins reads what follows the first source of a SELECT.
func (p *parser) joins(q *Select) (err error) {
	if nested := q.From.Nested; nested != nil { // joins group to the left anyway
		q.From, q.Joins = nested.From, nested.Joins
	}
	for afterComma := false; ; {
		t := p.peek()
		switch {
		case afterComma && p.postgres && (p.is("RIGHT") || p.is("FULL")): // there, the join binds more tightly than the comma
			return ErrorAt(t.Pos, "brackets around the join, or CROSS JOIN instead of the comma", "%s JOIN cannot follow a comma", t.Upper())
		case p.finite && p.symbol(","):
			afterComma = true
			j := &Join{Pos: t.Pos, Kind: "CROSS", On: AlwaysTrue(t.Pos)}
			if j.Item, err = p.sourceItem(); err != nil {
				return err
			}
			q.Joins = append(q.Joins, j)
		case p.finite && p.is("NATURAL") && p.startsClause():
			return ErrorOf(errkind.NotSupported, t.Pos, "", "NATURAL JOIN is not supported; name the columns, as in JOIN twins USING (deviceId)")
		case p.isSymbol(","):
			return ErrorAt(t.Pos, "", "FROM takes only one source; to read several sources, write JOIN, or combine one SELECT per source with UNION")
		case p.is("OUTER") && p.ahead(1).Upper() == "JOIN":
			return ErrorOf(errkind.NotSupported, t.Pos, "", "OUTER JOIN is not supported without LEFT; write LEFT OUTER JOIN")
		case p.is("OUTER"), p.is("CROSS") && p.ahead(1).Upper() != "JOIN":
			a, err := p.apply()
			if err != nil {
				return err
			}
			q.Applies = append(q.Applies, a)
		case p.startsJoin():
			j, err := p.join()
			if err != nil {
				return err
			}
			q.Joins = append(q.Joins, j)
		default:
			q.showMatchKeys()
			return nil
		}
	}
}

func (p *parser) startsJoin() bool {
	return slices.ContainsFunc([]string{"JOIN", "INNER", "LEFT", "CROSS", "RIGHT", "FULL"}, p.is)
}

// nestedJoins reads the joins that follow a source, and returns all of them as one source.
func (p *parser) nestedJoins(first *SourceItem) (*SourceItem, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	q := &Select{Pos: first.Pos, From: first}
	err := p.joins(q)
	if err == nil && q.Applies != nil {
		err = ErrorAt(q.Applies[0].Pos, "jsonb_array_elements", "APPLY cannot be used within a join")
	}
	return &SourceItem{Pos: first.Pos, FiniteSource: FiniteSource{Nested: q}}, err
}

// bracketsJoins reports whether the next token is a bracket around joins, and not around a query.
func (p *parser) bracketsJoins() bool {
	leading := 0
	for p.ahead(leading).Is("(") {
		leading++
	}
	if leading == 0 || !p.startsQuery() {
		return leading > 0
	}
	// In ((SELECT …) s JOIN t ON …), an alias follows one of the leading brackets.
	for n, depth := leading, leading; leading > 1 && p.ahead(n).Kind != TokenEnd; n++ {
		if p.ahead(n).Is("(") {
			depth++
		} else if p.ahead(n).Is(")") {
			depth--
		}
		if next := p.ahead(n + 1); depth < leading && !next.Is(")") {
			return !slices.Contains([]string{"UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT", "OFFSET", "FETCH"}, next.Upper())
		}
		leading = min(leading, depth)
	}
	return false
}

// join reads [INNER | LEFT [OUTER]] JOIN source ON condition. CROSS JOIN has
// no condition, which is one that always holds. RIGHT and FULL joins are read too, and refused
// later, together with the other faults of the script.
func (p *parser) join() (*Join, error) {
	t := p.peek()
	j := &Join{Pos: t.Pos}
	switch {
	case p.word("CROSS"):
		j.Kind = "CROSS"
	case p.word("RIGHT"), p.word("FULL"):
		j.Kind = t.Upper()
		p.word("OUTER")
	case p.word("LEFT"):
		j.Left = true
		p.word("OUTER")
	default:
		p.word("INNER")
	}
	if err := p.need("JOIN"); err != nil {
		return nil, err
	}
	var err error
	if j.Item, err = p.sourceItem(); err != nil {
		return nil, err
	}
	if j.Kind == "CROSS" {
		j.On = AlwaysTrue(t.Pos)
		return j, nil
	}
	if p.postgres && p.startsJoin() { // a JOIN b JOIN c ON … ON …
		if j.Item, err = p.nestedJoins(j.Item); err != nil {
			return nil, err
		}
	}
	if p.finite && p.word("USING") {
		j.On, p.current.Planned = AlwaysTrue(t.Pos), true
		j.Using, err = p.columnList()
		return j, err
	}
	if err := p.need("ON"); err != nil {
		return nil, err
	}
	j.On, err = p.expr()
	return j, err
}

// startsClause reports whether a name after a source opens the next clause
// rather than being an alias.
func (p *parser) startsClause() bool {
	after := p.ahead(1).Upper()
	switch p.peek().Upper() {
	case "TIMESTAMP", "DEDUPLICATE", "PARTITION", "ORDER":
		return after == "BY"
	case "EMIT", "GRACE", "MATCH_RECOGNIZE":
		return true
	case "HOLD":
		return after == "DURATION"
	case "LIMIT":
		return p.isLimit() || p.postgres
	case "WINDOW":
		return after == "BOUNDS" || p.finite && p.endsItems()
	case "OFFSET", "FETCH", "EXCEPT", "INTERSECT":
		return p.finite && p.endsItems()
	case "USING":
		return p.finite && p.ahead(1).Is("(")
	case "NATURAL":
		return p.postgres
	case "LEFT", "RIGHT", "FULL":
		return after == "JOIN" || after == "OUTER"
	case "INNER":
		return after == "JOIN"
	case "CROSS", "OUTER":
		return after == "APPLY" || after == "JOIN"
	}
	return false
}

func (p *parser) sourceItem() (*SourceItem, error) {
	item := &SourceItem{Pos: p.peek().Pos}
	var err error
	if p.finite && p.is("LATERAL") && (p.ahead(1).Is("(") || EqualNames(p.ahead(1).Text, SeriesFunction) || (p.postgres && p.ahead(2).Is("("))) {
		p.at++
		item.Lateral, p.current.Planned = true, true
	}
	if p.isSymbol("(") {
		if err = p.enter(); err != nil {
			return nil, err
		}
		defer func() { p.depth-- }()
		if p.postgres && p.bracketsJoins() {
			p.at++
			if item, err = p.sourceItem(); err == nil {
				item, err = p.nestedJoins(item)
			}
			return item, cmp.Or(err, p.needSymbol(")"))
		}
		item.Sub, err = p.step()
	} else if p.startsActor() {
		item.Sub, err = p.actorSource()
	} else if p.finite && p.peek().Kind == TokenName && p.ahead(1).Is("(") && !p.startsQueryAt(1) {
		err = p.tableFunction(item)
	} else if p.postgres {
		item.Name, err = p.qualifiedName()
	} else {
		var n NameRef
		n, err = p.handle("a source name")
		item.Name = n.Name
	}
	if err != nil {
		return nil, err
	}
	if item.Alias, err = p.alias(); err != nil {
		return nil, err
	}
	if p.finite && item.Alias != "" && p.isSymbol("(") && !p.startsQuery() {
		if item.Columns, err = p.columnNames(); err != nil {
			return nil, err
		}
	}
	if schema, table, _ := strings.Cut(item.Name, "."); p.postgres && isSystemSchema(schema) {
		item.Alias = cmp.Or(item.Alias, table)
	}
	for {
		t := p.peek()
		switch {
		case item.Timestamp == nil && p.words("TIMESTAMP", "BY"):
			if item.Timestamp, err = p.expr(); err != nil {
				return nil, err
			}
			item.OverPos = p.peek().Pos
			if p.word("OVER") {
				if item.Over, err = p.exprs(); err != nil {
					return nil, err
				}
			}
		case item.Dedup.Keys == nil && p.words("DEDUPLICATE", "BY"):
			if item.Dedup, err = p.dedup(t.Pos); err != nil {
				return nil, err
			}
		case item.Partition == nil && p.words("PARTITION", "BY"):
			item.PartPos = t.Pos
			if item.Partition, err = p.exprs(); err != nil {
				return nil, err
			}
			if p.word("INTO") {
				c, err := p.integer("a number of partitions", false)
				if err != nil {
					return nil, err
				}
				item.PartCount = &c
			}
		case p.is("MATCH_RECOGNIZE"):
			return p.matchRecognize(item)
		default:
			return item, nil
		}
	}
}

// apply reads CROSS or OUTER APPLY function(expression) [AS] alias.
func (p *parser) apply() (*ApplyClause, error) {
	a := &ApplyClause{Pos: p.peek().Pos, Outer: p.is("OUTER")}
	p.at++
	if err := p.need("APPLY"); err != nil {
		return nil, err
	}
	for _, f := range []string{"GetArrayElements", "GetRecordProperties"} {
		if p.word(strings.ToUpper(f)) {
			a.Function = f
		}
	}
	if a.Function == "" && p.word("GETELEMENTS") {
		a.Function = "GetArrayElements"
	}
	if a.Function == "" {
		return nil, p.unexpected("GetArrayElements or GetRecordProperties")
	}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var err error
	if a.Arg, err = p.expr(); err != nil {
		return nil, err
	}
	if err := p.needSymbol(")"); err != nil {
		return nil, err
	}
	if a.Alias, err = p.alias(); err == nil && a.Alias == "" {
		err = p.unexpected("an alias, as in " + a.Function + "(…) AS element")
	}
	return a, err
}

// dedup reads what follows the words DEDUPLICATE BY.
func (p *parser) dedup(at Pos) (d DedupClause, err error) {
	d.Pos = at
	if d.Keys, err = p.exprs(); err != nil {
		return d, err
	}
	if !p.word("WITHIN") {
		return d, p.unexpected("WITHIN and a duration, as in WITHIN Duration(minute, 10)")
	}
	d.Within, err = p.duration()
	return d, err
}

const ActorPrefix = "actor."

// startsActor reports whether a source begins with "actor.NAME(".
func (p *parser) startsActor() bool {
	return p.is("ACTOR") && p.ahead(1).Is(".") && p.ahead(3).Is("(")
}

// actorSource reads actor.NAME(source). The result is a step without a name, so that it can stand
// wherever a SELECT in brackets can.
func (p *parser) actorSource() ([]*Select, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	at := p.peek().Pos
	p.at += 2
	name, err := p.name("the name of an actor")
	if err != nil {
		return nil, err
	}
	p.at++
	from, err := p.sourceItem()
	if err != nil {
		return nil, err
	}
	if p.is("WHERE") || p.is("JOIN") {
		return nil, ErrorAt(p.peek().Pos, "", "%s cannot be used inside actor.%s(…); move it into a WITH step, and let the actor read that step", p.peek().Upper(), Clip(name.Name))
	}
	if len(from.Partition) == 0 {
		return nil, p.unexpected("PARTITION BY and the key of the actors, such as PARTITION BY deviceId")
	}
	return []*Select{{Pos: at, Items: []SelectItem{{Pos: at, Star: true}}, From: from, Actor: name.Name}}, p.needSymbol(")")
}
