package sql

import "strings"

// sources reads the source after FROM, and each JOIN and APPLY.
func (p *parser) sources(q *selectStmt) error {
	var err error
	if q.from, err = p.sourceItem(); err != nil {
		return err
	}
	for {
		t := p.peek()
		switch {
		case p.finite && p.symbol(","):
			j := &join{pos: t.pos, kind: "CROSS", on: alwaysTrue(t.pos)}
			if j.item, err = p.sourceItem(); err != nil {
				return err
			}
			q.joins = append(q.joins, j)
		case p.finite && p.is("NATURAL") && p.startsClause():
			return errorAt(t.pos, "", "NATURAL JOIN is not supported; name the columns, as in JOIN twins USING (deviceId)")
		case p.isSymbol(","):
			return errorAt(t.pos, "", "FROM takes only one source; to read several sources, write JOIN, or combine one SELECT per source with UNION")
		case p.is("OUTER") && p.ahead(1).upper() == "JOIN":
			return errorAt(t.pos, "", "OUTER JOIN is not supported without LEFT; write LEFT OUTER JOIN")
		case p.is("OUTER"), p.is("CROSS") && p.ahead(1).upper() != "JOIN":
			a, err := p.apply()
			if err != nil {
				return err
			}
			q.applies = append(q.applies, a)
		case p.is("JOIN"), p.is("INNER"), p.is("LEFT"), p.is("CROSS"), p.is("RIGHT"), p.is("FULL"):
			j, err := p.join()
			if err != nil {
				return err
			}
			q.joins = append(q.joins, j)
		default:
			q.showMatchKeys()
			return nil
		}
	}
}

// join reads [INNER | LEFT [OUTER]] JOIN source ON condition. CROSS JOIN has
// no condition, which is one that always holds. RIGHT and FULL joins are read too, and refused
// later, together with the other faults of the script.
func (p *parser) join() (*join, error) {
	t := p.peek()
	j := &join{pos: t.pos}
	switch {
	case p.word("CROSS"):
		j.kind = "CROSS"
	case p.word("RIGHT"), p.word("FULL"):
		j.kind = t.upper()
		p.word("OUTER")
	case p.word("LEFT"):
		j.left = true
		p.word("OUTER")
	default:
		p.word("INNER")
	}
	if err := p.need("JOIN"); err != nil {
		return nil, err
	}
	var err error
	if j.item, err = p.sourceItem(); err != nil {
		return nil, err
	}
	if j.kind == "CROSS" {
		j.on = alwaysTrue(t.pos)
		return j, nil
	}
	if p.finite && p.word("USING") {
		j.on, p.current.planned = alwaysTrue(t.pos), true
		j.using, err = p.columnList()
		return j, err
	}
	if err := p.need("ON"); err != nil {
		return nil, err
	}
	j.on, err = p.expr()
	return j, err
}

// startsClause reports whether a name after a source opens the next clause
// rather than being an alias.
func (p *parser) startsClause() bool {
	after := p.ahead(1).upper()
	switch p.peek().upper() {
	case "TIMESTAMP", "DEDUPLICATE", "PARTITION", "ORDER":
		return after == "BY"
	case "EMIT", "GRACE", "MATCH_RECOGNIZE":
		return true
	case "HOLD":
		return after == "DURATION"
	case "LIMIT":
		return p.isLimit()
	case "WINDOW":
		return after == "BOUNDS" || p.finite && p.endsItems()
	case "OFFSET", "FETCH", "EXCEPT", "INTERSECT":
		return p.finite && p.endsItems()
	case "USING":
		return p.finite && p.ahead(1).is("(")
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

func (p *parser) sourceItem() (*sourceItem, error) {
	item := &sourceItem{pos: p.peek().pos}
	var err error
	if p.finite && p.is("LATERAL") && (p.ahead(1).is("(") || equalNames(p.ahead(1).text, seriesFunction)) {
		p.at++
		item.lateral, p.current.planned = true, true
	}
	if p.isSymbol("(") {
		if err = p.enter(); err != nil {
			return nil, err
		}
		defer func() { p.depth-- }()
		item.sub, err = p.step()
	} else if p.startsActor() {
		item.sub, err = p.actorSource()
	} else if p.finite && p.peek().kind == tokName && p.ahead(1).is("(") && !p.startsQueryAt(1) {
		err = p.tableFunction(item)
	} else if p.postgres {
		item.name, err = p.qualifiedName()
	} else {
		var n nameRef
		n, err = p.handle("a source name")
		item.name = n.name
	}
	if err != nil {
		return nil, err
	}
	if item.alias, err = p.alias(); err != nil {
		return nil, err
	}
	if p.finite && item.alias != "" && p.isSymbol("(") && !p.startsQuery() {
		if item.columns, err = p.columnNames(); err != nil {
			return nil, err
		}
	}
	for {
		t := p.peek()
		switch {
		case item.timestamp == nil && p.words("TIMESTAMP", "BY"):
			if item.timestamp, err = p.expr(); err != nil {
				return nil, err
			}
			item.overPos = p.peek().pos
			if p.word("OVER") {
				if item.over, err = p.exprs(); err != nil {
					return nil, err
				}
			}
		case item.dedup.keys == nil && p.words("DEDUPLICATE", "BY"):
			if item.dedup, err = p.dedup(t.pos); err != nil {
				return nil, err
			}
		case item.partition == nil && p.words("PARTITION", "BY"):
			item.partPos = t.pos
			if item.partition, err = p.exprs(); err != nil {
				return nil, err
			}
			if p.word("INTO") {
				c, err := p.integer("a number of partitions", false)
				if err != nil {
					return nil, err
				}
				item.partCount = &c
			}
		case p.is("MATCH_RECOGNIZE"):
			return p.matchRecognize(item)
		default:
			return item, nil
		}
	}
}

// apply reads CROSS or OUTER APPLY function(expression) [AS] alias.
func (p *parser) apply() (*applyClause, error) {
	a := &applyClause{pos: p.peek().pos, outer: p.is("OUTER")}
	p.at++
	if err := p.need("APPLY"); err != nil {
		return nil, err
	}
	for _, f := range []string{"GetArrayElements", "GetRecordProperties"} {
		if p.word(strings.ToUpper(f)) {
			a.function = f
		}
	}
	if a.function == "" && p.word("GETELEMENTS") {
		a.function, a.formerName = "GetArrayElements", true
	}
	if a.function == "" {
		return nil, p.unexpected("GetArrayElements or GetRecordProperties")
	}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var err error
	if a.arg, err = p.expr(); err != nil {
		return nil, err
	}
	if err := p.needSymbol(")"); err != nil {
		return nil, err
	}
	if a.alias, err = p.alias(); err == nil && a.alias == "" {
		err = p.unexpected("an alias, as in " + a.function + "(…) AS element")
	}
	return a, err
}
