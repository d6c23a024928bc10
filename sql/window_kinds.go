package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Sliding is the operator of SlidingWindow.
type Sliding struct {
	Size windows.Tick
}

// Name implements Operator.
func (Sliding) Name() string { return "sliding window" }

// Reach implements Operator. Whether a group has too many distinct values depends on its windows
// since the last multiple of the size.
func (s Sliding) Reach() windows.Tick { return 2 * s.Size }

// Delay implements Operator.
func (s Sliding) Delay() windows.Tick { return s.Size }

func (Sliding) waiting() Waiting {
	return Waiting{
		Kind: WaitsForEnd, NothingPending: "No record is in the window",
		NoRow: "no record entered or left the window at that time, or the window was empty",
	}
}

func (s Sliding) describe(line planLines) { line("sliding 1 size ", int64(s.Size)) }

// Session is the operator of SessionWindow.
type Session struct {
	Timeout, MaxDuration windows.Tick
	// Origin is one of the times at which the maximum duration is checked.
	Origin windows.Tick
	// By lists the keys of the query that tell sessions apart, in ascending order. Nil means all.
	By []int
}

// Name implements Operator.
func (Session) Name() string { return "session window" }

// Reach implements Operator. See keyed.Session for why that covers any chain of cuts.
func (s Session) Reach() windows.Tick { return s.Timeout + 2*s.MaxDuration }

// Delay implements Operator.
func (s Session) Delay() windows.Tick { return 2 * s.MaxDuration }

func (s Session) waiting() Waiting {
	return Waiting{Kind: WaitsForEnd, NothingPending: "No session is open", NoRow: "no session ended at that time", Keys: s.By}
}

func (s Session) describe(line planLines) {
	line(fmt.Sprintf("session 1 timeout %d max %d origin %d by %v", s.Timeout, s.MaxDuration, s.Origin, s.By))
}

// slidingOverlap stands for the number of sliding windows that hold a record, which is not known
// in advance. It sets the limits for group keys and for bursts of large rows.
const slidingOverlap = 4096

// isKeyed reports whether the edges of the window depend on the rows of each key.
func isKeyed(w *syntax.WindowDef) bool { return w.Kind == syntax.Sliding || w.Kind == syntax.Session }

// windowAt returns the place in GROUP BY of the only item with windows, or -1.
func windowAt(s *syntax.Select) int {
	isWindow := func(g syntax.GroupItem) bool { return g.Expr == nil }
	at := slices.IndexFunc(s.Group, isWindow)
	if slices.ContainsFunc(s.Group[at+1:], isWindow) {
		return -1 // compiler.group reports it
	}
	return at
}

// withWindow returns a copy of a query that has w as its only window.
func withWindow(s *syntax.Select, w syntax.WindowDef) *syntax.Select {
	c, at := *s, windowAt(s)
	c.Group = slices.Clone(s.Group)
	c.Group[at].Windows, c.Group[at].Multi = []*syntax.WindowDef{&w}, false
	return &c
}

// lowerKeyedWindow brings the rows of each key to one partition, for a sliding or session window or
// a window with HOLD.
func (u *compilation) lowerKeyedWindow(q *syntax.Select, _ *step) (*syntax.Select, error) {
	at := windowAt(q)
	if at < 0 || len(q.Joins) > 0 || !isKeyed(q.Group[at].Windows[0]) && q.Hold == nil || q.Group[at].Windows[0].Gathered {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(q.Items, func(i syntax.SelectItem) bool { return i.Star && i.Expr == nil }); i >= 0 {
		return nil, starWithGroups(q.Items[i].Pos)
	}
	w := *q.Group[at].Windows[0]
	keys := w.By
	if keys == nil {
		for _, g := range q.Group {
			if g.Expr != nil {
				keys = append(keys, g.Expr)
			}
		}
	}
	// After lowering, compiler.group no longer sees TIMESTAMP BY.
	for _, x := range q.From.Over {
		same := func(key syntax.Expr) bool {
			return key != nil && strings.EqualFold(syntax.PrintExpr(key), syntax.PrintExpr(x))
		}
		if !slices.ContainsFunc(keys, same) && !slices.ContainsFunc(q.Group, func(g syntax.GroupItem) bool { return same(g.Expr) }) {
			u.faults.add(missingOverKey(x))
		}
	}
	w.Gathered = true

	keys, labels := u.splitLabels(q, keys)
	return u.gather(withWindow(q, w), keys, labels...)
}

// keyedWindow compiles a sliding or session window.
func (c *compiler) keyedWindow(s *syntax.Select, w *syntax.WindowDef) error {
	size, err := spanTicks(w.Size, 1)
	if err != nil {
		return err
	}
	if w.Kind == syntax.Sliding {
		c.q.Operator = Sliding{size}
		c.q.limits.key, c.q.limits.windows = maxKeyRows/slidingOverlap, slidingOverlap
	} else {
		longest, err := spanTicks(w.Hop, 1)
		if err != nil {
			return err
		}
		c.q.Operator = Session{Timeout: size, MaxDuration: longest, Origin: c.origin(), By: c.sessionKeys(w)}
	}
	c.q.Window = &windows.Window{Size: size, Hop: size, Origin: c.origin()}
	switch {
	case s.Grace != nil:
		return syntax.ErrorAt(s.Grace.Pos, "", "GRACE cannot be used with %v, whose rows are never revised; remove GRACE and raise the setting delay to wait for late records", w.Kind)
	case s.Bounds != nil:
		return syntax.ErrorAt(*s.Bounds, "", "WINDOW BOUNDS cannot be used with %v, which always includes its end; remove the clause", w.Kind)
	}
	return nil
}

// sessionKeys returns Session.By. A key of PARTITION BY that GROUP BY lacks is added to the keys,
// because rows of different sessions are never aggregated together.
func (c *compiler) sessionKeys(w *syntax.WindowDef) (by []int) {
	c.windowed = false
	defer func() { c.windowed = true }()
	for _, x := range w.By {
		k := c.compileExpr(x)
		at, known := c.groups[k.folded]
		if !known {
			at = len(c.q.Keys)
			c.groups[k.folded], c.q.Keys = at, append(c.q.Keys, k)
		}
		by = append(by, at)
	}
	slices.Sort(by)
	if by = slices.Compact(by); len(by) == len(c.q.Keys) {
		return nil
	}
	return by
}

// explainOperator describes a window with an operator in the lines of Explain.
func (q *Query) explainOperator() (window, emit string) {
	if h, ok := q.Operator.(Hold); ok {
		return describeWindow(q.Window) + ", readings are held for " + spanText(h.Valid), "one row per group with a record or a held reading when the window closes"
	}
	s, ok := q.Operator.(Session)
	if !ok {
		return "sliding " + spanText(q.Window.Size) + ", start exclusive, end inclusive", "one row per group whenever a record enters or leaves the window"
	}
	window = "session, timeout " + spanText(s.Timeout) + ", maximum duration " + spanText(s.MaxDuration)
	if s.By != nil {
		var keys []*Expr
		for _, at := range s.By {
			keys = append(keys, q.Keys[at])
		}
		window += ", one session per (" + joinExprs(keys) + ")"
	}
	return window, "one row per group when the session ends"
}
