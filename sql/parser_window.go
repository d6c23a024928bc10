package sql

import "github.com/gemello/gemello/windows"

// windowWord returns the kind of window that a function name stands for.
func windowWord(word string) (windowKind, bool) {
	switch word {
	case "TUMBLINGWINDOW", "TUMBLING":
		return tumbling, true
	case "HOPPINGWINDOW", "HOPPING":
		return hopping, true
	case "SLIDINGWINDOW", "SLIDING":
		return sliding, true
	case "SESSIONWINDOW", "SESSION":
		return session, true
	}
	return 0, false
}

func (p *parser) groupItem() (groupItem, error) {
	g := groupItem{pos: p.peek().pos}
	if p.ahead(1).kind == tokSymbol && p.ahead(1).text == "(" {
		word := p.peek().upper()
		if _, ok := windowWord(word); ok {
			w, err := p.window()
			g.windows = []*windowDef{w}
			return g, err
		}
		if word == "WINDOWS" {
			g.multi = true
			p.at += 2
			for {
				w, err := p.namedWindow()
				if err != nil {
					return g, err
				}
				g.windows = append(g.windows, w)
				if !p.symbol(",") {
					return g, p.needSymbol(")")
				}
			}
		}
		if word == "WINDOW" {
			return g, errorAt(g.pos, "", "Window('id', …) is allowed only inside Windows(…)")
		}
	}
	x, err := p.expr()
	g.expr = x
	return g, err
}

// namedWindow reads window or Window('id', window).
func (p *parser) namedWindow() (*windowDef, error) {
	if !p.is("WINDOW") {
		return p.listedWindow()
	}
	p.at++
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if k := p.peek().kind; k != tokString && k != tokQuoted {
		return nil, p.unexpected("the window id as a string")
	}
	id := p.take()
	if id.kind == tokQuoted {
		p.report(errorAt(id.pos, quoteString(clip(id.text)), "strings take single quotes, not double quotes"))
	}
	if err := p.needSymbol(","); err != nil {
		return nil, err
	}
	w, err := p.listedWindow()
	if err != nil {
		return nil, err
	}
	w.named, w.id = true, id.text
	return w, p.needSymbol(")")
}

// listedWindow reads a window of Windows(…), where System.Timestamp() can only be the snapshot window.
func (p *parser) listedWindow() (*windowDef, error) {
	if !p.is("SYSTEM") || !p.ahead(1).is(".") || p.ahead(2).upper() != "TIMESTAMP" {
		return p.window()
	}
	w := &windowDef{pos: p.peek().pos, kind: snapshot}
	if p.at += 3; p.symbol("(") {
		return w, p.needSymbol(")")
	}
	return w, nil
}

func (p *parser) window() (*windowDef, error) {
	t := p.peek()
	kind, ok := windowWord(t.upper())
	if !ok {
		return nil, p.unexpected("TumblingWindow, HoppingWindow, SlidingWindow or SessionWindow")
	}
	p.at++
	w := &windowDef{pos: t.pos, kind: kind}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var err error
	if kind == session {
		err = p.sessionSpans(w)
	} else {
		err = p.windowSpans(w)
	}
	if err != nil {
		return nil, err
	}
	if p.isSymbol(",") && p.zoneAhead() {
		p.at++
		if err := p.windowZone(w); err != nil {
			return nil, err
		}
	}
	if err := p.needSymbol(")"); err != nil {
		return nil, err
	}
	if w.zone == nil && p.is("AT") && p.ahead(1).upper() == "TIME" && p.ahead(2).upper() == "ZONE" {
		p.at += 3
		return w, p.windowZone(w)
	}
	if kind == session && p.word("OVER") {
		if err := p.needSymbol("("); err != nil {
			return nil, err
		}
		if err := p.need("PARTITION"); err != nil {
			return nil, err
		}
		if err := p.need("BY"); err != nil {
			return nil, err
		}
		for more := true; more; more = p.symbol(",") {
			x, err := p.expr()
			if err != nil {
				return nil, err
			}
			w.by = append(w.by, x)
		}
		return w, p.needSymbol(")")
	}
	return w, nil
}

// zoneAhead reports whether the token after the next one is quoted, as the name of a time zone is.
func (p *parser) zoneAhead() bool {
	return p.ahead(1).kind == tokString || p.ahead(1).kind == tokQuoted
}

// windowZone reads the name of a window's time zone.
func (p *parser) windowZone(w *windowDef) error {
	if p.peek().kind != tokString {
		return p.unexpected("the name of a time zone in single quotes, such as 'Europe/Rome'")
	}
	t := p.take()
	if w.kind != tumbling && w.kind != hopping {
		return errorAt(t.pos, "TumblingWindow or HoppingWindow", "%v cannot have a time zone", w.kind)
	}
	w.zone = &literal{t.pos, windows.StringOf(t.text)}
	return nil
}

// windowSpans reads dur [',' hop] [',' off]; bare numbers share the size's
// unit.
func (p *parser) windowSpans(w *windowDef) error {
	var err error
	if w.size, err = p.durationOf(w.kind); err != nil {
		return err
	}
	if w.kind == hopping {
		if err := p.needSymbol(","); err != nil {
			return err
		}
		if w.hop, err = p.part(w.kind, "HOP", w.size.unit, false); err != nil {
			return err
		}
	}
	if w.kind != sliding && !p.zoneAhead() && p.symbol(",") {
		off, err := p.part(w.kind, "OFFSET", w.size.unit, true)
		w.offset = &off
		return err
	}
	return nil
}

// sessionSpans reads unit, gap, longest or Timeout(…), MaxDuration(…).
func (p *parser) sessionSpans(w *windowDef) error {
	var err error
	if p.is("TIMEOUT") {
		if w.size, err = p.part(w.kind, "TIMEOUT", noUnit, false); err != nil {
			return err
		}
	} else if w.size, err = p.unitAndCount(w.kind, false); err != nil {
		return err
	}
	if err := p.needSymbol(","); err != nil {
		return err
	}
	w.hop, err = p.part(w.kind, "MAXDURATION", w.size.unit, false)
	return err
}

// part reads NAME '(' unit ',' int ')', or a bare number of the shared unit.
func (p *parser) part(kind windowKind, name string, shared unit, signed bool) (span, error) {
	pos := p.peek().pos
	if p.word(name) {
		if err := p.needSymbol("("); err != nil {
			return span{}, err
		}
		s, err := p.unitAndCount(kind, signed)
		if err != nil {
			return s, err
		}
		s.pos = pos
		return s, p.needSymbol(")")
	}
	n, err := p.integer("an integer or "+name+"(unit, n)", signed)
	return span{pos, shared, n.n}, err
}

// duration reads unit ',' int or Duration(unit, int), in a unit of at most a day.
func (p *parser) duration() (span, error) { return p.durationOf(sliding) }

// durationOf reads a duration in the units that a kind of window allows.
func (p *parser) durationOf(kind windowKind) (span, error) {
	pos := p.peek().pos
	if p.word("DURATION") {
		if err := p.needSymbol("("); err != nil {
			return span{}, err
		}
		s, err := p.unitAndCount(kind, false)
		if err != nil {
			return s, err
		}
		s.pos = pos
		return s, p.needSymbol(")")
	}
	return p.unitAndCount(kind, false)
}

// fixedUnits lists the units that every duration can have.
const fixedUnits = "day, hour, minute, second, millisecond or microsecond"

func (p *parser) unitAndCount(kind windowKind, signed bool) (span, error) {
	t := p.peek()
	u := unitOf(t.text)
	allowed, expected := u.ofWindow(), fixedUnits
	switch kind {
	case tumbling:
		// T-SQL's m and mm mean month, but in a window they are more likely meant as minutes.
		allowed = allowed || u.ofCalendar() && (u != unitMonth || t.upper() == "MONTH")
		expected = "year, quarter, month, week, " + expected
	case hopping:
		allowed, expected = allowed || u == unitWeek, "week, "+expected
		if u.months() > 0 {
			expected += " (months and years need a TumblingWindow)"
		}
	}
	if t.kind != tokName || !allowed {
		return span{}, p.unexpected(expected)
	}
	p.at++
	if err := p.needSymbol(","); err != nil {
		return span{}, err
	}
	n, err := p.integer("an integer", signed)
	return span{t.pos, u, n.n}, err
}
