package sql

import (
	"fmt"
	"slices"
	"strings"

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
func (w *windowDef) isKeyed() bool { return w.kind == sliding || w.kind == session }

// windowAt returns the place in GROUP BY of the only item with windows, or -1.
func (s *selectStmt) windowAt() int {
	isWindow := func(g groupItem) bool { return g.expr == nil }
	at := slices.IndexFunc(s.group, isWindow)
	if slices.ContainsFunc(s.group[at+1:], isWindow) {
		return -1 // compiler.group reports it
	}
	return at
}

// withWindow returns a copy of a query that has w as its only window.
func (s *selectStmt) withWindow(w windowDef) *selectStmt {
	c, at := *s, s.windowAt()
	c.group = slices.Clone(s.group)
	c.group[at].windows, c.group[at].multi = []*windowDef{&w}, false
	return &c
}

// lowerKeyedWindow brings the rows of each key to one partition, for a sliding or session window or
// a window with HOLD.
func (u *compilation) lowerKeyedWindow(q *selectStmt, _ *step) (*selectStmt, error) {
	at := q.windowAt()
	if at < 0 || len(q.joins) > 0 || !q.group[at].windows[0].isKeyed() && q.hold == nil || q.group[at].windows[0].gathered {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(q.items, func(i selectItem) bool { return i.star && i.expr == nil }); i >= 0 {
		return nil, starWithGroups(q.items[i].pos)
	}
	w := *q.group[at].windows[0]
	u.usesNew(w.kind.String())
	keys := w.by
	if keys == nil {
		for _, g := range q.group {
			if g.expr != nil {
				keys = append(keys, g.expr)
			}
		}
	}
	// After lowering, compiler.group no longer sees TIMESTAMP BY.
	for _, x := range q.from.over {
		same := func(key expr) bool { return key != nil && strings.EqualFold(printExpr(key), printExpr(x)) }
		if !slices.ContainsFunc(keys, same) && !slices.ContainsFunc(q.group, func(g groupItem) bool { return same(g.expr) }) {
			u.faults.add(missingOverKey(x))
		}
	}
	w.gathered = true
	return u.gather(q.withWindow(w), keys)
}

// keyedWindow compiles a sliding or session window.
func (c *compiler) keyedWindow(s *selectStmt, w *windowDef) error {
	size, err := spanTicks(w.size, 1)
	if err != nil {
		return err
	}
	longest := size
	if w.kind == sliding {
		c.q.Operator = Sliding{size}
		c.q.limits.key, c.q.limits.windows = maxKeyRows/slidingOverlap, slidingOverlap
	} else {
		if longest, err = spanTicks(w.hop, 1); err != nil {
			return err
		}
		c.q.Operator = Session{Timeout: size, MaxDuration: longest, Origin: c.origin(), By: c.sessionKeys(w)}
	}
	c.q.Window = &windows.Window{Size: size, Hop: size, Origin: c.origin()}
	c.warnIfLong(w, longest)
	switch {
	case s.grace != nil:
		return errorAt(s.grace.pos, "", "GRACE cannot be used with %v, whose rows are never revised; remove GRACE and raise out_of_order to wait for late records", w.kind)
	case s.bounds != nil:
		return errorAt(*s.bounds, "", "WINDOW BOUNDS cannot be used with %v, which always includes its end; remove the clause", w.kind)
	}
	return nil
}

// sessionKeys returns Session.By. A key of PARTITION BY that GROUP BY lacks is added to the keys,
// because rows of different sessions are never aggregated together.
func (c *compiler) sessionKeys(w *windowDef) (by []int) {
	c.windowed = false
	defer func() { c.windowed = true }()
	for _, x := range w.by {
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
