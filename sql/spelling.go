package sql

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// spellings are the texts of a script's expressions.
//
// With the steps put in, an expression is a graph whose nodes are shared: 15 steps that each use a
// column three times have 45 nodes, and 14 million when written out. So each text is made once for
// each node, from the texts of its operands, and is kept short in its own way:
//
//   - For people, a long column of a step is shown by its name, such as s3.a.
//   - To compare expressions, a long text is replaced by its hash. That follows from the
//     written-out form alone, however the script was divided into steps.
//   - The hash of a plan needs the written-out form itself, because the ids of existing pipelines
//     are made of it. A longText has it in pieces that refer to each other.
type spellings struct {
	shown, exact, folded map[syntax.Expr]string
	long                 map[syntax.Expr]*longText
	differs              map[syntax.Spelled]bool
}

// maxSpelled is the length beyond which a text is replaced by a name, a hash or a reference.
const maxSpelled = 256

// showing returns a printer of texts for people.
func (u *compilation) showing() *syntax.Printer {
	return &syntax.Printer{Tables: u.tables, Operand: func(p *syntax.Printer, x syntax.Expr) {
		name, ofStep := u.stepColumns[x]
		if !ofStep {
			p.Node(x)
			return
		}
		p.Put(u.once(u.shown, p, x, func(string) string { return name }))
	}}
}

// once returns the text of a node from known, or makes it. shorten replaces a long text.
func (u *compilation) once(known map[syntax.Expr]string, p *syntax.Printer, x syntax.Expr, shorten func(string) string) string {
	text, ok := known[x]
	if !ok {
		sub := p.Blank()
		sub.Node(x)
		if text = u.written(sub); len(text) > maxSpelled {
			text = shorten(text)
		}
		known[x] = text
	}
	return text
}

// written returns what a printer has written, and counts it as work.
func (u *compilation) written(p *syntax.Printer) string {
	u.work += p.Len() / 64
	return p.String()
}

// text writes an expression for people.
func (c *compiler) text(x syntax.Expr) string {
	if c.o.Postgres != nil { // without the calls that the binder has put in
		return InPostgresWords(syntax.PrintExpr(x))
	}
	p := c.showing()
	p.Expr(x, syntax.LevelOr)
	return c.written(p)
}

// planText writes an expression with its names resolved, for comparisons.
func (c *compiler) planText(x syntax.Expr) string {
	return c.hashed(c.exact, &syntax.Printer{Column: c.planName, Spelling: storedSpelling}, x, false)
}

// folded writes an expression so that two of the same meaning, up to the case of names, are equal.
func (c *compiler) folded(x syntax.Expr) string {
	column := func(x *syntax.ColumnRef) string { return strings.ToLower(c.planName(x)) }
	return c.hashed(c.spellings.folded, &syntax.Printer{Column: column, Spelling: c.foldedSpelling, Added: true}, x, true)
}

func (c *compiler) hashed(known map[syntax.Expr]string, p *syntax.Printer, x syntax.Expr, marksCalls bool) string {
	p.Function = functionName
	p.Operand = func(p *syntax.Printer, x syntax.Expr) {
		p.Put(c.once(known, p, x, func(text string) string { return "#" + hashOf(text) }))
		if marksCalls {
			p.Put(c.callMark(x))
		}
	}
	p.Expr(x, syntax.LevelOr)
	return p.String()
}

func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// A longText is the written-out plan of an expression: a text with other long texts to be
// inserted.
type longText struct {
	text  string
	parts []longPart
	size  int // when written out, up to maxPlanText and a little more
}

type longPart struct {
	at   int // in the text
	text *longText
}

// writtenOut returns the plan of an expression with all steps put in.
func (c *compiler) writtenOut(x syntax.Expr) *longText {
	p := &syntax.Printer{Column: c.planName, Function: functionName, Spelling: storedSpelling}
	leftOut := map[*syntax.Printer][]longPart{}
	p.Operand = func(p *syntax.Printer, x syntax.Expr) {
		if _, ofStep := c.stepColumns[x]; !ofStep {
			p.Node(x)
			return
		}
		t := c.long[x]
		if t == nil {
			sub := p.Blank()
			sub.Node(x)
			t = c.longTextOf(sub, leftOut[sub])
			c.long[x] = t
		}
		if t.size <= maxSpelled {
			p.Put(t.text)
		} else {
			leftOut[p] = append(leftOut[p], longPart{p.Len(), t})
		}
	}
	p.Expr(x, syntax.LevelOr)
	return c.longTextOf(p, leftOut[p])
}

func (u *compilation) longTextOf(p *syntax.Printer, parts []longPart) *longText {
	t := &longText{text: u.written(p), parts: parts, size: p.Len()}
	for _, part := range t.parts {
		t.size = min(t.size+part.text.size, maxPlanText+1)
	}
	return t
}

func (t *longText) writeTo(w *bufio.Writer) {
	from := 0
	for _, part := range t.parts {
		_, _ = w.WriteString(t.text[from:part.at])
		part.text.writeTo(w)
		from = part.at
	}
	_, _ = w.WriteString(t.text[from:])
}

// printed makes any expression a fmt.Stringer, for Env.fail. The text is written only if a row fails.
type printed struct{ x syntax.Expr }

func (p printed) String() string { return syntax.PrintExpr(p.x) }
