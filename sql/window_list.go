package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// maxListedWindows bounds the windows in Windows(…).
const maxListedWindows = 64

// windowNames is what a query says about its window beside its edges.
type windowNames struct {
	zone   string        // "" for UTC
	id     windows.Value // of Window('id', …), or NULL
	listed bool          // the window is one of several in Windows(…)
}

func (n *windowNames) describe(line planLines) {
	if n.zone != "" {
		line("time zone ", syntax.QuoteString(n.zone))
	}
	if !n.id.IsNull() {
		line("window id ", syntax.QuoteString(n.id.Str()))
	}
}

// expandWindows expands a query with Windows(…) to a UNION of one query for each window. It returns
// nil for any other query.
//
// Each part is then an ordinary query: tumbling and hopping windows keep their slices, partial
// results and GRACE, and each session window is partitioned by its own keys. The parts still share
// the parsing of a record. One operator with the edges of all windows would save a lookup for each
// window and record, but could hold neither sliding nor session windows.
func (u *compilation) expandWindows(q *syntax.Select) (all []*syntax.Select, err error) {
	at := windowAt(q)
	if at < 0 || !q.Group[at].Multi {
		return nil, nil
	}
	list := q.Group[at].Windows
	if len(list) > maxListedWindows {
		return nil, syntax.ErrorAt(list[maxListedWindows].Pos, "", "Windows(…) has more than %d windows; split the query", maxListedWindows)
	}
	for i, w := range list {
		switch {
		case w.Named != list[0].Named:
			u.faults.add(syntax.ErrorAt(w.Pos, "Window('id', …) around all of them or none", "only some windows in Windows(…) have an id"))
		case w.Named && slices.ContainsFunc(list[:i], func(o *syntax.WindowDef) bool { return o.Named && syntax.EqualNames(o.ID, w.ID) }):
			u.faults.add(syntax.ErrorAt(w.Pos, "a different id", "two windows have the id %s", syntax.QuoteString(syntax.Clip(w.ID))))
		}
		one := *w
		one.Listed = len(list) > 1
		part := withWindow(q, one)
		part.Union = part.Union || i > 0
		parts, err := u.expand(part)
		if err == nil {
			err = u.manyQueries(q.Pos, len(all)+len(parts))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, parts...)
	}
	return all, nil
}

// nameWindow notes the id of the query's window.
func (c *compiler) nameWindow(w *syntax.WindowDef) {
	if c.q.windowNames.listed = w.Listed; w.Named {
		c.q.windowNames.id = windows.StringOf(w.ID)
	}
}

// windowID compiles System.Window().Id.
func (c *compiler) windowID(x *syntax.Call) (code, error) {
	if !c.windowed {
		return code{}, syntax.ErrorAt(x.Pos, "", "%s is allowed only in SELECT and HAVING of a query that groups by a window", syntax.WindowIDText)
	}
	id := c.q.windowNames.id
	return code{eval: func(*Env) windows.Value { return id }, on: onWindow}, nil
}

// WindowID returns the id that Window('id', …) gives to the query's window, and whether it has one.
func (q *Query) WindowID() (string, bool) { return q.windowNames.id.Str(), !q.windowNames.id.IsNull() }

// InWindowList reports whether the query computes one of several windows in Windows(…).
func (q *Query) InWindowList() bool { return q.windowNames.listed }

// WindowIDColumn returns the name of the output's column that has System.Window().Id, or "".
func (q *Query) WindowIDColumn() string { return q.Column(syntax.WindowIDText) }
