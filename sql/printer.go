package sql

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows"
)

// printer writes nodes as text that parses back to the same nodes, in one
// spelling: keywords in capitals, parentheses only where they are needed.
type printer struct {
	b strings.Builder
	// column, if set, writes a column in its place.
	column func(c *columnRef) string
	// tables has the aliases to write before the columns of reference data, by the numbers of their APPLYs.
	tables map[int]string
	// function, if set, gives the spelling of a function's name.
	function func(name string) string
	// operand, if set, writes an expression that has operands, in place of printer.node.
	operand func(p *printer, x expr)
	// side says which reading of a corrected expression is written.
	side side
	// differ reports, for bothSides, whether the two readings mean different things.
	differ func(*corrected) bool
	// limit, if set, is the length beyond which no more is written.
	limit int
}

type side uint8

const (
	asTyped side = iota
	oldSide
	bothSides
)

// maxShown is about the longest text of an expression in an error. With steps put in, the whole
// text can be too long to write at all.
const maxShown = 1000

// printExpr writes an expression as the user would, for an error.
func printExpr(x expr) string {
	p := &printer{limit: maxShown}
	p.expr(x, levelOr)
	if p.b.Len() > maxShown {
		return clipTo(p.b.String(), maxShown)
	}
	return p.b.String()
}

// The nodes that can fail for a row are Stringers, so that the code that evaluates them needs no tree.

func (x *unaryExpr) String() string  { return printExpr(x) }
func (x *binaryExpr) String() string { return printExpr(x) }
func (x *like) String() string       { return printExpr(x) }
func (x *castExpr) String() string   { return printExpr(x) }
func (x *call) String() string       { return printExpr(x) }

// String returns what the printer has written.
func (p *printer) String() string { return p.b.String() }

// Len returns how many bytes the printer has written.
func (p *printer) Len() int { return p.b.Len() }

// put writes texts as they are.
func (p *printer) put(parts ...string) {
	for _, s := range parts {
		if !p.full() {
			p.b.WriteString(s)
		}
	}
}

func (p *printer) full() bool { return p.limit > 0 && p.b.Len() > p.limit }

func (p *printer) comma(i int) {
	if i > 0 {
		p.put(", ")
	}
}

func typeText(k windows.Kind) string { return k.String() }

// special words mean something in some places although they are no keywords;
// as names they are written in brackets.
var special = map[string]bool{
	"SYSTEM": true, "DISTINCT": true, "TOP": true, "TIMESTAMP": true, "PARTITION": true, "EMIT": true,
	"GRACE": true, "WINDOW": true, "MATCH_RECOGNIZE": true, "FULL": true, "ORDER": true, "N": true,
	"CAST": true, "TRY_CAST": true, "LIMIT": true, "LEFT": true, "RIGHT": true,
}

// quoteName writes a name, in brackets unless it is plain.
func quoteName(s string) string {
	if s == twinColumn {
		return twinText
	}
	if s == measuredColumn {
		return measuredText
	}
	plain := s != ""
	for i, r := range s {
		if !isNameStart(r) && (i == 0 || !unicode.IsDigit(r)) {
			plain = false
		}
	}
	if up := strings.ToUpper(s); plain && !keywords[up] && !special[up] {
		return s
	}
	return "[" + strings.ReplaceAll(s, "]", "]]") + "]"
}

func quoteString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// query writes one SELECT.
func (p *printer) query(q *selectStmt) {
	p.put("SELECT ")
	if q.top != nil {
		p.put("TOP ", strconv.FormatInt(q.top.n, 10), " ")
	}
	for i, item := range q.items {
		if item.added {
			continue
		}
		p.comma(i)
		switch {
		case item.star:
			if item.expr != nil && !isLeaf(item.expr) || len(columnPath(item.expr)) > 0 {
				p.expr(item.expr, levelPrimary)
				p.put(".")
			}
			for _, name := range item.qualifier {
				p.put(quoteName(name), ".")
			}
			p.put("*")
		default:
			// A bare comparison would read as alias = expression.
			p.expr(item.expr, levelSum)
			if item.alias != "" {
				p.put(" AS ", quoteName(item.alias))
			}
		}
	}
	if q.into != nil {
		p.put(" INTO ", quoteName(q.into.name))
	}
	p.put(" FROM ")
	p.source(q.from)
	for _, j := range q.joins {
		if j.left {
			p.put(" LEFT")
		}
		p.put(" JOIN ")
		p.source(j.item)
		p.put(" ON ")
		p.expr(j.on, levelOr)
	}
	for _, a := range q.applies {
		if a.reference != nil {
			p.referenceJoin(a)
			continue
		}
		if a.outer {
			p.put(" OUTER APPLY ")
		} else {
			p.put(" CROSS APPLY ")
		}
		p.put(a.function, "(")
		p.expr(a.arg, levelOr)
		p.put(") AS ", quoteName(a.alias))
	}
	if q.where != nil {
		p.put(" WHERE ")
		p.expr(q.where, levelOr)
	}
	for i, g := range q.group {
		if g.expr == nil && g.windows[0].kind == wholeRange {
			break // it is the last item, and has no syntax
		}
		if i == 0 {
			p.put(" GROUP BY ")
		}
		p.comma(i)
		p.group(g)
	}
	if q.having != nil {
		p.put(" HAVING ")
		p.expr(q.having, levelOr)
	}
	if q.bounds != nil {
		p.put(" WINDOW BOUNDS START")
	}
	if e := q.emit; e != nil {
		if e.early {
			p.put(" EMIT EARLY EVERY ", e.every.text("Duration"))
			if e.wall {
				p.put(" WALL")
			}
		} else {
			p.put(" EMIT FINAL")
		}
	}
	if q.hold != nil {
		p.put(" HOLD ", q.hold.text("Duration"))
	}
	if q.grace != nil {
		p.put(" GRACE ", q.grace.text("Duration"))
	}
}

// step writes the queries of a step in their brackets.
func (p *printer) step(queries []*selectStmt) {
	p.put("(")
	for i, q := range queries {
		if i > 0 {
			p.put("\nUNION ")
		}
		p.query(q)
	}
	p.put(")")
}

func (p *printer) source(s *sourceItem) {
	switch {
	case s.match() != nil:
		p.matchRecognize(s.sub[0])
	case len(s.sub) == 1 && s.sub[0].actor != "":
		p.put(actorPrefix, quoteName(s.sub[0].actor), "(")
		p.source(s.sub[0].from)
		p.put(")")
	case s.sub != nil:
		p.step(s.sub)
	default:
		p.put(quoteName(s.name))
	}
	if s.alias != "" {
		p.put(" AS ", quoteName(s.alias))
	}
	if s.timestamp != nil {
		p.put(" TIMESTAMP BY ")
		p.expr(s.timestamp, levelOr)
	}
	if len(s.over) > 0 {
		p.put(" OVER ")
		p.list(s.over)
	}
	if s.dedup.keys != nil {
		p.put(" DEDUPLICATE BY ")
		p.list(s.dedup.keys)
		p.put(" WITHIN ", s.dedup.within.text("Duration"))
	}
	if len(s.partition) > 0 {
		p.put(" PARTITION BY ")
		p.list(s.partition)
		if s.partCount != nil {
			p.put(" INTO ", strconv.FormatInt(s.partCount.n, 10))
		}
	}
}

func (p *printer) list(xs []expr) {
	for i, x := range xs {
		p.comma(i)
		p.expr(x, levelOr)
	}
}

func (s span) text(name string) string {
	return name + "(" + s.unit.String() + ", " + strconv.FormatInt(s.n, 10) + ")"
}

func (p *printer) group(g groupItem) {
	if g.expr != nil {
		p.expr(g.expr, levelOr)
		return
	}
	if !g.multi {
		p.window(g.windows[0])
		return
	}
	p.put("Windows(")
	for i, w := range g.windows {
		p.comma(i)
		if w.named {
			p.put("Window(", quoteString(w.id), ", ")
		}
		p.window(w)
		if w.named {
			p.put(")")
		}
	}
	p.put(")")
}

func (p *printer) window(w *windowDef) {
	p.put(w.kind.String(), "(")
	if w.kind == session {
		p.put(w.size.text("Timeout"), ", ", w.hop.text("MaxDuration"))
	} else if w.kind != snapshot {
		p.put(w.size.text("Duration"))
	}
	if w.kind == hopping {
		p.put(", ", w.hop.text("Hop"))
	}
	if w.offset != nil {
		p.put(", ", w.offset.text("Offset"))
	}
	if w.zone != nil {
		p.put(", ", quoteString(w.zone.value.Str()))
	}
	p.put(")")
	if w.by != nil {
		p.put(" OVER (PARTITION BY ")
		for i, x := range w.by {
			if i > 0 {
				p.put(", ")
			}
			p.expr(x, levelOr)
		}
		p.put(")")
	}
}
