package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// maxSpan is the longest window that is taken.
const maxSpan = 366 * windows.Day

// group compiles GROUP BY: the window and the keys.
func (c *compiler) group(s *syntax.Select) error {
	var window *syntax.WindowDef
	c.windowed, c.holds = false, s.Hold != nil
	for _, g := range s.Group {
		if g.Expr == nil {
			if window != nil {
				c.faults.add(syntax.ErrorAt(g.Pos, "", "GROUP BY can have only one window; list several windows in Windows(…)"))
			}
			window = g.Windows[0]
			continue
		}
		if s.IsSnapshot(g.Expr) {
			window = &syntax.WindowDef{Kind: syntax.Snapshot}
			continue
		}
		if r, ok := g.Expr.(*syntax.ColumnRef); ok && len(r.Path) == 1 && r.Apply == 0 && syntax.EqualNames(s.From.Alias, r.Path[0]) {
			c.warn(r.Pos, "in GROUP BY, "+syntax.Clip(r.Path[0])+" means the column of that name and not the whole record; list the columns that you want to group by")
		}
		k := c.compileExpr(g.Expr)
		if at, known := c.groups[k.folded]; !known {
			c.groups[k.folded] = len(c.q.Keys)
		} else if !c.united {
			if first := c.q.Keys[at]; c.o.Finite && !c.checking && first.plan != k.plan {
				c.warn(g.Pos, "GROUP BY ignores the case of names, so "+syntax.Clip(k.text)+" is the same key as "+syntax.Clip(first.text)+"; to keep the fields apart, give them different names in a subquery with OFFSET 0")
			}
			continue
		}
		c.q.Keys = append(c.q.Keys, k)
	}
	c.windowed = len(s.Group) > 0 // also where the window is wrong, or all columns would be, too
	switch {
	case window != nil:
	case slices.ContainsFunc(s.Group, func(g syntax.GroupItem) bool { return isUnknown(g.Expr) }):
		return nil // the call has its own error, and may be a misspelled window
	case slices.ContainsFunc(s.Group, func(g syntax.GroupItem) bool { return syntax.IsBucketCall(g.Expr) }):
		return syntax.ErrorAt(s.Group[0].Pos, bucketAdvice, "a pipeline cannot group by a function of the time alone")
	case len(s.Group) > 0:
		return syntax.ErrorAt(s.Group[0].Pos, "", "GROUP BY has no window; add TumblingWindow(…) or HoppingWindow(…) to its items, "+syntax.OrPast)
	default:
		return needsWindow(s)
	}
	c.nameWindow(window)
	var err error
	switch {
	case window.Kind == syntax.WholeRange:
		return c.total(s)
	case isKeyed(window):
		err = c.keyedWindow(s, window)
	case window.Kind == syntax.Snapshot:
		c.q.Window = &windows.Window{Size: 1, Hop: 1, Origin: windows.Origin}
	default:
		err = c.window(s, window)
	}
	if err == nil && c.holds {
		err = c.hold(s, window)
	}
	if err != nil {
		return err
	}
	for i, o := range c.q.Over {
		if _, ok := c.groups[o.folded]; !ok {
			return missingOverKey(s.From.Over[i])
		}
	}
	return c.stages(s)
}

func missingOverKey(x syntax.Expr) error {
	return syntax.ErrorAt(x.Position(), "", "the OVER key %s is missing from GROUP BY; add it there", syntax.PrintExpr(x))
}

// stages finds the partition key among the groups. Without it, and without PartitionId, the
// records of a group lie in several partitions.
func (c *compiler) stages(s *syntax.Select) error {
	if c.q.Input != nil {
		c.q.TwoStages = c.q.Operator == nil && !c.o.SinglePartition && !c.q.together()
		return nil
	}
	whole := c.o.SinglePartition
	for _, g := range s.Group {
		if g.Expr == nil {
			continue
		}
		if at, isKey := c.groups[c.folded(g.Expr)]; isKey && c.isPartitionKey(g.Expr) && c.q.partitionKeyAt < 0 {
			c.q.partitionKeyAt = at
		}
		if x, ok := syntax.InPlan(g.Expr).(*syntax.ColumnRef); ok && x.Apply == 0 {
			f, err := c.resolve(x)
			whole = whole || err == nil && f.builtin == builtinPartition
		}
	}
	c.q.TwoStages = !whole && (c.q.partitionKeyAt < 0 || c.regroups())
	return nil
}

// isPartitionKey reports whether records with different values of x lie where the partition
// key puts them: it is the key, or its text.
func (c *compiler) isPartitionKey(x syntax.Expr) bool {
	if c.q.Input != nil {
		return false
	}
	x = syntax.InPlan(x)
	if t, ok := x.(*syntax.CastExpr); ok && t.Kind == windows.String {
		return c.isPartitionKey(t.X)
	}
	r, ok := x.(*syntax.ColumnRef)
	if !ok || r.Apply > 0 || c.q.partitionKey == NoKey {
		return false
	}
	f, err := c.resolve(r)
	switch {
	case err != nil:
		return false
	case c.devices:
		return f.builtin == builtinHubDevice || f.builtin == builtinDevice && len(f.path) == 0
	}
	return c.folded(r) == c.folded(&syntax.ColumnRef{Pos: r.Pos, Path: []string{c.q.partitionKey}, Own: true})
}

func (c *compiler) window(s *syntax.Select, w *syntax.WindowDef) error {
	def, err := c.windowEdges(w)
	if err != nil {
		return err
	}
	def.StartInclusive = c.o.StartInclusive || s.Bounds != nil
	if err := def.Validate(); err != nil {
		return syntax.ErrorAt(w.Pos, "", "%v", err)
	}
	c.q.Window = def
	c.q.limitWindow(w.Pos)
	if s.Grace != nil {
		if c.q.Grace, err = spanTicks(*s.Grace, 0); err != nil {
			return err
		}
	}
	return nil
}

// origin returns the time that windows are aligned to.
func (c *compiler) origin() windows.Tick {
	if c.o.UnixOrigin {
		return 0
	}
	return windows.Origin
}

// spanTicks checks a span against its least value and maxSpan.
func spanTicks(s syntax.Span, least windows.Tick) (windows.Tick, error) {
	t, ok := s.Ticks()
	switch {
	case !ok || t > maxSpan:
		return 0, syntax.ErrorAt(s.Pos, "at most "+decimal(int(maxSpan/windows.Day))+" days", "the duration %s is too long", s.Text("Duration"))
	case t < least && least > 0:
		return 0, syntax.ErrorAt(s.Pos, "a positive number", "the duration %s is zero or negative", s.Text("Duration"))
	case t < least:
		return 0, syntax.ErrorOf(errkind.NumberOutOfRange, s.Pos, "at most "+decimal(int(maxSpan/windows.Day))+" days in either direction",
			"the duration %s is out of range", s.Text("Duration"))
	}
	return t, nil
}
