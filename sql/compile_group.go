package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// recommendedSpan is the longest window that needs no warning; maxSpan is the
// longest that is taken.
const (
	recommendedSpan = 7 * windows.Day
	maxSpan         = 366 * windows.Day
)

// group compiles GROUP BY: the window and the keys.
func (c *compiler) group(s *selectStmt) error {
	var window *windowDef
	c.windowed, c.holds = false, s.hold != nil
	for _, g := range s.group {
		if g.expr == nil {
			if window != nil {
				c.faults.add(errorAt(g.pos, "", "GROUP BY can have only one window; list several windows in Windows(…)"))
			}
			window = g.windows[0]
			continue
		}
		if s.isSnapshot(g.expr) {
			window = &windowDef{kind: snapshot}
			continue
		}
		if r, ok := g.expr.(*columnRef); ok && len(r.path) == 1 && r.apply == 0 && equalNames(s.from.alias, r.path[0]) {
			c.warn(r.Pos, "in GROUP BY, "+clip(r.path[0])+" means the column of that name and not the whole record; list the columns that you want to group by")
		}
		k := c.compileExpr(g.expr)
		if at, known := c.groups[k.folded]; !known {
			c.groups[k.folded] = len(c.q.Keys)
		} else if !c.united {
			if first := c.q.Keys[at]; c.o.Finite && !c.checking && first.plan != k.plan {
				c.warn(g.pos, "GROUP BY ignores the case of names, so "+clip(k.text)+" is the same key as "+clip(first.text)+"; to keep the fields apart, give them different names in a subquery with OFFSET 0")
			}
			continue
		}
		c.q.Keys = append(c.q.Keys, k)
	}
	c.windowed = len(s.group) > 0 // also where the window is wrong, or all columns would be, too
	switch {
	case window != nil:
	case slices.ContainsFunc(s.group, func(g groupItem) bool { return isUnknown(g.expr) }):
		return nil // the call has its own error, and may be a misspelled window
	case slices.ContainsFunc(s.group, func(g groupItem) bool { return isBucketCall(g.expr) }):
		return errorAt(s.group[0].pos, bucketAdvice, "a pipeline cannot group by a function of the time alone")
	case len(s.group) > 0:
		return errorAt(s.group[0].pos, "", "GROUP BY has no window; add TumblingWindow(…) or HoppingWindow(…) to its items, "+orPast)
	default:
		return s.needsWindow()
	}
	c.nameWindow(window)
	var err error
	switch {
	case window.kind == wholeRange:
		return c.total(s)
	case window.isKeyed():
		err = c.keyedWindow(s, window)
	case window.kind == snapshot:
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
			return missingOverKey(s.from.over[i])
		}
	}
	return c.stages(s)
}

// isSnapshot reports whether an item of GROUP BY is the window of all records with the same time.
// Beside another window, System.Timestamp() is a key.
func (s *selectStmt) isSnapshot(x expr) bool {
	t, ok := released(x).(*call)
	return ok && t.name == "System.Timestamp" && !slices.ContainsFunc(s.group, func(g groupItem) bool { return g.expr == nil })
}

func missingOverKey(x expr) error {
	return errorAt(x.position(), "", "the OVER key %s is missing from GROUP BY; add it there", printExpr(x))
}

// stages finds the partition key among the groups. Without it, and without PartitionId, the
// records of a group lie in several partitions.
func (c *compiler) stages(s *selectStmt) error {
	if c.q.Input != nil {
		c.q.TwoStages = c.q.Operator == nil && !c.o.SinglePartition && !c.q.together()
		return nil
	}
	whole := c.o.SinglePartition
	for _, g := range s.group {
		if g.expr == nil {
			continue
		}
		if at, isKey := c.groups[c.folded(g.expr)]; isKey && c.isPartitionKey(g.expr) && c.q.partitionKeyAt < 0 {
			c.q.partitionKeyAt = at
		}
		if x, ok := released(g.expr).(*columnRef); ok && x.apply == 0 {
			f, err := c.resolve(x)
			whole = whole || err == nil && f.builtin == builtinPartition
		}
	}
	c.q.TwoStages = !whole && (c.q.partitionKeyAt < 0 || c.regroups())
	return nil
}

// isPartitionKey reports whether records with different values of x lie where the partition
// key puts them: it is the key, or its text.
func (c *compiler) isPartitionKey(x expr) bool {
	if c.q.Input != nil {
		return false
	}
	x = released(x)
	if t, ok := x.(*castExpr); ok && t.typ == windows.String {
		return c.isPartitionKey(t.x)
	}
	r, ok := x.(*columnRef)
	if !ok || r.apply > 0 || c.q.partitionKey == NoKey {
		return false
	}
	f, err := c.resolve(r)
	switch {
	case err != nil:
		return false
	case c.devices:
		return f.builtin == builtinHubDevice || f.builtin == builtinDevice && len(f.path) == 0
	}
	return c.folded(r) == c.folded(&columnRef{Pos: r.Pos, path: []string{c.q.partitionKey}, own: true})
}

func (c *compiler) window(s *selectStmt, w *windowDef) error {
	def, err := c.windowEdges(w)
	if err != nil {
		return err
	}
	def.StartInclusive = c.o.StartInclusive || s.bounds != nil
	if w.kind != tumbling || !w.size.unit.ofCalendar() { // a month is long on purpose, and is only one slice
		c.warnIfLong(w, def.Size)
	}
	if err := def.Validate(); err != nil {
		return errorAt(w.pos, "", "%v", err)
	}
	c.q.Window = def
	c.q.limitWindow(w.pos)
	if s.grace != nil {
		if c.q.Grace, err = spanTicks(*s.grace, 0); err != nil {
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

func (c *compiler) warnIfLong(w *windowDef, length windows.Tick) {
	if length > recommendedSpan && !c.o.Finite {
		c.warn(w.pos, "the window is longer than 7 days, and the hub has to keep its state for all of that time")
	}
}

// spanTicks checks a span against its least value and maxSpan.
func spanTicks(s span, least windows.Tick) (windows.Tick, error) {
	t, ok := s.ticks()
	switch {
	case !ok || t > maxSpan:
		return 0, errorAt(s.pos, "at most "+decimal(int(maxSpan/windows.Day))+" days", "the duration %s is too long", s.text("Duration"))
	case t < least && least > 0:
		return 0, errorAt(s.pos, "a positive number", "the duration %s is zero or negative", s.text("Duration"))
	case t < least:
		return 0, errorAt(s.pos, "at most "+decimal(int(maxSpan/windows.Day))+" days in either direction", "the duration %s is out of range", s.text("Duration"))
	}
	return t, nil
}
