package syntax

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// WindowWord returns the kind of window that a function name stands for.
func WindowWord(word string) (WindowKind, bool) {
	switch word {
	case "TUMBLINGWINDOW", "TUMBLING":
		return Tumbling, true
	case "HOPPINGWINDOW", "HOPPING":
		return Hopping, true
	case "SLIDINGWINDOW", "SLIDING":
		return Sliding, true
	case "SESSIONWINDOW", "SESSION":
		return Session, true
	}
	return 0, false
}

func (p *parser) groupItem() (GroupItem, error) {
	g := GroupItem{Pos: p.peek().Pos}
	if ((p.is("ROLLUP") || p.is("CUBE")) && p.ahead(1).Is("(")) || (p.is("GROUPING") && p.ahead(1).Upper() == "SETS") {
		return g, ErrorOf(errkind.NotSupported, g.Pos, "",
			"ROLLUP, CUBE and GROUPING SETS are not supported; write one query for each level, and combine them with UNION ALL")
	}
	if p.ahead(1).Kind == TokenSymbol && p.ahead(1).Text == "(" {
		word := p.peek().Upper()
		if _, ok := WindowWord(word); ok {
			w, err := p.window()
			g.Windows = []*WindowDef{w}
			return g, err
		}
		if word == "WINDOWS" {
			g.Multi = true
			p.at += 2
			for {
				w, err := p.namedWindow()
				if err != nil {
					return g, err
				}
				g.Windows = append(g.Windows, w)
				if !p.symbol(",") {
					return g, p.needSymbol(")")
				}
			}
		}
		if word == "WINDOW" {
			return g, ErrorAt(g.Pos, "", "Window('id', …) is allowed only inside Windows(…)")
		}
	}
	x, err := p.expr()
	g.Expr = x
	return g, err
}

// namedWindow reads window or Window('id', window).
func (p *parser) namedWindow() (*WindowDef, error) {
	if !p.is("WINDOW") {
		return p.listedWindow()
	}
	p.at++
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	if k := p.peek().Kind; k != TokenString && k != TokenQuoted {
		return nil, p.unexpected("the window id as a string")
	}
	id := p.take()
	if id.Kind == TokenQuoted {
		p.report(ErrorAt(id.Pos, QuoteString(Clip(id.Text)), "strings take single quotes, not double quotes"))
	}
	if err := p.needSymbol(","); err != nil {
		return nil, err
	}
	w, err := p.listedWindow()
	if err != nil {
		return nil, err
	}
	w.Named, w.ID = true, id.Text
	return w, p.needSymbol(")")
}

// listedWindow reads a window of Windows(…), where System.Timestamp() can only be the snapshot window.
func (p *parser) listedWindow() (*WindowDef, error) {
	if !p.is("SYSTEM") || !p.ahead(1).Is(".") || p.ahead(2).Upper() != "TIMESTAMP" {
		return p.window()
	}
	w := &WindowDef{Pos: p.peek().Pos, Kind: Snapshot}
	if p.at += 3; p.symbol("(") {
		return w, p.needSymbol(")")
	}
	return w, nil
}

func (p *parser) window() (*WindowDef, error) {
	t := p.peek()
	kind, ok := WindowWord(t.Upper())
	if !ok {
		return nil, p.unexpected("TumblingWindow, HoppingWindow, SlidingWindow or SessionWindow")
	}
	p.at++
	w := &WindowDef{Pos: t.Pos, Kind: kind}
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	var err error
	if kind == Session {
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
	if w.Zone == nil && p.is("AT") && p.ahead(1).Upper() == "TIME" && p.ahead(2).Upper() == "ZONE" {
		p.at += 3
		return w, p.windowZone(w)
	}
	p.defaultWindowZone(w)
	if kind == Session && p.word("OVER") {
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
			w.By = append(w.By, x)
		}
		return w, p.needSymbol(")")
	}
	return w, nil
}

// zoneAhead reports whether the token after the next one is quoted, as the name of a time zone is.
func (p *parser) zoneAhead() bool {
	return p.ahead(1).Kind == TokenString || p.ahead(1).Kind == TokenQuoted
}

// windowZone reads the name of a window's time zone.
func (p *parser) windowZone(w *WindowDef) error {
	if p.peek().Kind != TokenString {
		return p.unexpected("the name of a time zone in single quotes, such as 'Europe/Rome'")
	}
	t := p.take()
	if w.Kind != Tumbling && w.Kind != Hopping {
		return ErrorAt(t.Pos, "TumblingWindow or HoppingWindow", "%v cannot have a time zone", w.Kind)
	}
	w.Zone = &Literal{Pos: t.Pos, Value: windows.StringOf(t.Text)}
	return nil
}

// windowSpans reads dur [',' hop] [',' off]; bare numbers share the size's
// unit.
func (p *parser) windowSpans(w *WindowDef) error {
	var err error
	if w.Size, err = p.durationOf(w.Kind); err != nil {
		return err
	}
	if w.Kind == Hopping {
		if err := p.needSymbol(","); err != nil {
			return err
		}
		if w.Hop, err = p.part(w.Kind, "HOP", w.Size.Unit, false); err != nil {
			return err
		}
	}
	if w.Kind != Sliding && !p.zoneAhead() && p.symbol(",") {
		off, err := p.part(w.Kind, "OFFSET", w.Size.Unit, true)
		w.Offset = &off
		return err
	}
	return nil
}

// sessionSpans reads unit, gap, longest or Timeout(…), MaxDuration(…).
func (p *parser) sessionSpans(w *WindowDef) error {
	var err error
	if p.is("TIMEOUT") {
		if w.Size, err = p.part(w.Kind, "TIMEOUT", NoUnit, false); err != nil {
			return err
		}
	} else if w.Size, err = p.unitAndCount(w.Kind, false); err != nil {
		return err
	}
	if err := p.needSymbol(","); err != nil {
		return err
	}
	w.Hop, err = p.part(w.Kind, "MAXDURATION", w.Size.Unit, false)
	return err
}

// part reads NAME '(' unit ',' int ')', or a bare number of the shared unit.
func (p *parser) part(kind WindowKind, name string, shared Unit, signed bool) (Span, error) {
	pos := p.peek().Pos
	if p.word(name) {
		if err := p.needSymbol("("); err != nil {
			return Span{}, err
		}
		s, err := p.unitAndCount(kind, signed)
		if err != nil {
			return s, err
		}
		s.Pos = pos
		return s, p.needSymbol(")")
	}
	n, err := p.integer("an integer or "+name+"(unit, n)", signed)
	return Span{pos, shared, n.N}, err
}

// duration reads unit ',' int or Duration(unit, int), in a unit of at most a day.
func (p *parser) duration() (Span, error) { return p.durationOf(Sliding) }

// durationOf reads a duration in the units that a kind of window allows.
func (p *parser) durationOf(kind WindowKind) (Span, error) {
	pos := p.peek().Pos
	if p.word("DURATION") {
		if err := p.needSymbol("("); err != nil {
			return Span{}, err
		}
		s, err := p.unitAndCount(kind, false)
		if err != nil {
			return s, err
		}
		s.Pos = pos
		return s, p.needSymbol(")")
	}
	return p.unitAndCount(kind, false)
}

// FixedUnits lists the units that every duration can have.
const FixedUnits = "day, hour, minute, second, millisecond or microsecond"

func (p *parser) unitAndCount(kind WindowKind, signed bool) (Span, error) {
	t := p.peek()
	u := UnitOf(t.Text)
	allowed, expected := u.OfWindow(), FixedUnits
	switch kind {
	case Tumbling:
		// T-SQL's m and mm mean month, but in a window they are more likely meant as minutes.
		allowed = allowed || u.OfCalendar() && (u != UnitMonth || t.Upper() == "MONTH")
		expected = "year, quarter, month, week, " + expected
	case Hopping:
		allowed, expected = allowed || u == UnitWeek, "week, "+expected
		if u.Months() > 0 {
			expected += " (months and years need a TumblingWindow)"
		}
	}
	if t.Kind != TokenName || !allowed {
		return Span{}, p.unexpected(expected)
	}
	p.at++
	if err := p.needSymbol(","); err != nil {
		return Span{}, err
	}
	n, err := p.integer("an integer", signed)
	return Span{t.Pos, u, n.N}, err
}

// hold reads HOLD, if the query has none yet and the clause comes next.
func (p *parser) hold(q *Select) error {
	if q.Hold != nil || !p.word("HOLD") {
		return nil
	}
	d, err := p.duration()
	q.Hold = &HoldClause{Span: d}
	return err
}
