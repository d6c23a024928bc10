package sql

import (
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// template writes the rows of one window, which can be a million. These rows differ only in the
// values that depend on the group. The text between those values, including the columns that
// depend on the window alone, is put together once.
//
// The first row of a window is written without the template, and fills Env.fixed. The second row
// builds the template from Env.fixed, so a window with one row pays nothing for a template.
type template struct {
	start, end windows.Tick // of the window
	state      templateState
	text       []byte
	gaps       []gap
}

type templateState uint8

const (
	templateUnused  templateState = iota
	templateWanted                // the window's first row was written
	templateBuilt                 // text and gaps belong to the window
	templateRefused               // the window's rows are written without a template
)

// gap is the place of a value in a template.
type gap struct {
	at   int // in the text
	expr *Expr
}

// maxTemplate limits the bytes of a template's text.
const maxTemplate = 16 << 10

// ready reports whether the template can write the row that e shows.
func (t *template) ready(q *Query, e *Env) bool {
	switch {
	case t.start != e.Start || t.end != e.Timestamp || t.state == templateUnused:
		t.start, t.end, t.state = e.Start, e.Timestamp, templateWanted
	case t.state == templateWanted:
		t.state = t.build(q, e)
	}
	return t.state == templateBuilt
}

func (t *template) build(q *Query, e *Env) templateState {
	if q.stars || len(q.applies) > 0 {
		return templateRefused
	}
	t.text, t.gaps = append(t.text[:0], '{'), t.gaps[:0]
	for i := range q.outputs {
		if i > 0 {
			t.text = append(t.text, ',')
		}
		switch out := &q.outputs[i]; {
		case out.expr.on == onRow:
			t.text = append(t.text, out.prefix...)
			t.gaps = append(t.gaps, gap{len(t.text), out.expr})
		case e.fixed != nil && e.fixed[i].holds(e, out) && len(t.text)+len(e.fixed[i].text) <= maxTemplate:
			t.text = append(t.text, e.fixed[i].text...)
		default: // the column is long, or has an error that each row must report
			return templateRefused
		}
	}
	t.text = append(t.text, '}')
	return templateBuilt
}

// appendRow is Query.AppendRow for a template that is ready.
func (t *template) appendRow(dst []byte, e *Env) []byte {
	limit, text, at := len(dst)+maxValue, t.text, 0
	for _, g := range t.gaps {
		dst = append(dst, text[at:g.at]...)
		at = g.at
		if result := g.expr.result; result > 0 && e.results[result-1].Kind() == windows.Float {
			dst = jsontext.AppendFloat(dst, e.results[result-1].Float())
		} else if dst = e.appendColumn(dst, g.expr); len(dst) > limit {
			return append(dst, '}') // the caller refuses a row that is far shorter
		}
	}
	return append(dst, text[at:]...)
}
