package syntax

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows"
)

// Printer writes nodes as text that parses back to the same nodes, in one
// spelling: keywords in capitals, parentheses only where they are needed.
type Printer struct {
	b strings.Builder
	// Column, if set, writes a column in its place.
	Column func(c *ColumnRef) string
	// Tables has the aliases to write before the columns of reference data, by the numbers of their APPLYs.
	Tables map[int]string
	// Function, if set, gives the spelling of a function's name.
	Function func(name string) string
	// Operand, if set, writes an expression that has operands, in place of printer.node.
	Operand func(p *Printer, x Expr)
	// Spelling, if set, chooses what is written for an expression that has a spelling for plans. If it returns nil,
	// both are written.
	Spelling func(Spelled) Expr
	// Added includes the items that are [SelectItem.Added] in the record of a step.
	Added bool
	// asName: see [PrintAsName].
	asName bool
	// limit, if set, is the length beyond which no more is written.
	limit int
}

// maxShown is about the longest text of an expression in an error. With steps put in, the whole
// text can be too long to write at all.
const maxShown = 1000

// PrintExpr writes an expression as the user would, for an error.
func PrintExpr(x Expr) string { return (&Printer{limit: maxShown}).clipped(x) }

// PrintAsName is [PrintExpr] for the name of a column in the rows of an operator. Such names are in the text of
// plans, which is a stored format. So they have a.$time and a.$tags in brackets, like the members of those names.
func PrintAsName(x Expr) string { return (&Printer{limit: maxShown, asName: true}).clipped(x) }

func (p *Printer) clipped(x Expr) string {
	p.Expr(x, LevelOr)
	if p.b.Len() > maxShown {
		return ClipTo(p.b.String(), maxShown)
	}
	return p.b.String()
}

// The nodes that can fail for a row are Stringers, so that the code that evaluates them needs no tree.

func (x *UnaryExpr) String() string  { return PrintExpr(x) }
func (x *BinaryExpr) String() string { return PrintExpr(x) }
func (x *Like) String() string       { return PrintExpr(x) }
func (x *CastExpr) String() string   { return PrintExpr(x) }
func (x *Call) String() string       { return PrintExpr(x) }

// String returns what the printer has written.
func (p *Printer) String() string { return p.b.String() }

// Len returns how many bytes the printer has written.
func (p *Printer) Len() int { return p.b.Len() }

// Put writes texts as they are.
func (p *Printer) Put(parts ...string) {
	for _, s := range parts {
		if !p.full() {
			p.b.WriteString(s)
		}
	}
}

func (p *Printer) full() bool { return p.limit > 0 && p.b.Len() > p.limit }

func (p *Printer) comma(i int) {
	if i > 0 {
		p.Put(", ")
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

// QuoteName writes a name, in brackets unless it is plain.
func QuoteName(s string) string {
	if s == TwinColumn {
		return TwinText
	}
	if s == TagsColumn {
		return TagsText
	}
	if s == MeasuredColumn {
		return MeasuredText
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

func QuoteString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// Query writes one SELECT.
func (p *Printer) Query(q *Select) {
	p.Put("SELECT ")
	if q.Top != nil {
		p.Put("TOP ", strconv.FormatInt(q.Top.N, 10), " ")
	}
	for i, item := range q.Items {
		if item.Added {
			continue
		}
		p.comma(i)
		switch {
		case item.Star:
			if item.Expr != nil && !IsLeaf(item.Expr) || len(ColumnPath(item.Expr)) > 0 {
				p.Expr(item.Expr, levelPrimary)
				p.Put(".")
			}
			if len(item.Qualifier) > 0 {
				p.Put(p.pathOf(item.QualifierColumn()), ".")
			}
			p.Put("*")
		default:
			// A bare comparison would read as alias = expression.
			p.Expr(item.Expr, levelSum)
			if item.Alias != "" {
				p.Put(" AS ", QuoteName(item.Alias))
			}
		}
	}
	if q.Into != nil {
		p.Put(" INTO ", QuoteName(q.Into.Name))
	}
	p.Put(" FROM ")
	p.source(q.From)
	for _, j := range q.Joins {
		if j.Left {
			p.Put(" LEFT")
		}
		p.Put(" JOIN ")
		p.source(j.Item)
		p.Put(" ON ")
		p.Expr(j.On, LevelOr)
	}
	for _, a := range q.Applies {
		if a.Reference != nil {
			p.referenceJoin(a)
			continue
		}
		if a.Outer {
			p.Put(" OUTER APPLY ")
		} else {
			p.Put(" CROSS APPLY ")
		}
		p.Put(a.Function, "(")
		p.Expr(a.Arg, LevelOr)
		p.Put(") AS ", QuoteName(a.Alias))
	}
	if q.Where != nil {
		p.Put(" WHERE ")
		p.Expr(q.Where, LevelOr)
	}
	for i, g := range q.Group {
		if g.Expr == nil && g.Windows[0].Kind == WholeRange {
			break // it is the last item, and has no syntax
		}
		if i == 0 {
			p.Put(" GROUP BY ")
		}
		p.comma(i)
		p.group(g)
	}
	if q.Having != nil {
		p.Put(" HAVING ")
		p.Expr(q.Having, LevelOr)
	}
	if q.Bounds != nil {
		p.Put(" WINDOW BOUNDS START")
	}
	if e := q.Emit; e != nil {
		if e.Early {
			p.Put(" EMIT EARLY EVERY ", e.Every.Text("Duration"))
			if e.Wall {
				p.Put(" WALL")
			}
		} else {
			p.Put(" EMIT FINAL")
		}
	}
	if q.Hold != nil {
		p.Put(" HOLD ", q.Hold.Text("Duration"))
	}
	if q.Grace != nil {
		p.Put(" GRACE ", q.Grace.Text("Duration"))
	}
}

// step writes the queries of a step in their brackets.
func (p *Printer) step(queries []*Select) {
	p.Put("(")
	for i, q := range queries {
		if i > 0 {
			p.Put("\nUNION ")
		}
		p.Query(q)
	}
	p.Put(")")
}

func (p *Printer) source(s *SourceItem) {
	switch {
	case s.Match() != nil:
		p.matchRecognize(s.Sub[0])
	case len(s.Sub) == 1 && s.Sub[0].Actor != "":
		p.Put(ActorPrefix, QuoteName(s.Sub[0].Actor), "(")
		p.source(s.Sub[0].From)
		p.Put(")")
	case s.Sub != nil:
		p.step(s.Sub)
	default:
		p.Put(QuoteName(s.Name))
	}
	if s.Alias != "" {
		p.Put(" AS ", QuoteName(s.Alias))
	}
	if s.Timestamp != nil {
		p.Put(" TIMESTAMP BY ")
		p.Expr(s.Timestamp, LevelOr)
	}
	if len(s.Over) > 0 {
		p.Put(" OVER ")
		p.list(s.Over)
	}
	if s.Dedup.Keys != nil {
		p.Put(" DEDUPLICATE BY ")
		p.list(s.Dedup.Keys)
		p.Put(" WITHIN ", s.Dedup.Within.Text("Duration"))
	}
	if len(s.Partition) > 0 {
		p.Put(" PARTITION BY ")
		p.list(s.Partition)
		if s.PartCount != nil {
			p.Put(" INTO ", strconv.FormatInt(s.PartCount.N, 10))
		}
	}
}

func (p *Printer) list(xs []Expr) {
	for i, x := range xs {
		p.comma(i)
		p.Expr(x, LevelOr)
	}
}

func (s Span) Text(name string) string {
	return name + "(" + s.Unit.String() + ", " + strconv.FormatInt(s.N, 10) + ")"
}

func (p *Printer) group(g GroupItem) {
	if g.Expr != nil {
		p.Expr(g.Expr, LevelOr)
		return
	}
	if !g.Multi {
		p.window(g.Windows[0])
		return
	}
	p.Put("Windows(")
	for i, w := range g.Windows {
		p.comma(i)
		if w.Named {
			p.Put("Window(", QuoteString(w.ID), ", ")
		}
		p.window(w)
		if w.Named {
			p.Put(")")
		}
	}
	p.Put(")")
}

func (p *Printer) window(w *WindowDef) {
	p.Put(w.Kind.String(), "(")
	if w.Kind == Session {
		p.Put(w.Size.Text("Timeout"), ", ", w.Hop.Text("MaxDuration"))
	} else if w.Kind != Snapshot {
		p.Put(w.Size.Text("Duration"))
	}
	if w.Kind == Hopping {
		p.Put(", ", w.Hop.Text("Hop"))
	}
	if w.Offset != nil {
		p.Put(", ", w.Offset.Text("Offset"))
	}
	if w.Zone != nil {
		p.Put(", ", QuoteString(w.Zone.Value.Str()))
	}
	p.Put(")")
	if w.By != nil {
		p.Put(" OVER (PARTITION BY ")
		for i, x := range w.By {
			if i > 0 {
				p.Put(", ")
			}
			p.Expr(x, LevelOr)
		}
		p.Put(")")
	}
}

// referenceJoin writes the APPLY of a reference join as the JOIN that it stands for.
func (p *Printer) referenceJoin(a *ApplyClause) {
	if a.Outer {
		p.Put(" LEFT")
	}
	if p.Put(" JOIN ", QuoteName(a.Reference.Name), " AS ", QuoteName(a.Alias)); a.Arg != nil {
		p.Put(" ON ")
		p.Expr(a.Arg, LevelOr)
	}
}
