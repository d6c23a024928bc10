package panels

import "github.com/gemello/gemello/windows"

func (c *series) hasValues() bool { return len(c.lines) > 0 }

// periodAt returns the period of a point, which is empty unless the point is a window, a bucket or a row of a window.
func (c *series) periodAt(ms int64) windows.Span {
	t := windows.TickOfMillis(ms)
	if c.window != nil {
		return windows.Span{After: c.window.Start(t), Until: t}
	}
	if c.labeler != nil {
		if p, ok := c.labeler.periodAt(t); ok {
			return p
		}
	}
	return windows.Span{After: t, Until: t}
}

func (c *series) period() windows.Span {
	if c.window != nil {
		return c.window.usualPeriod()
	}

	var newest int64
	for _, points := range c.lines {
		newest = max(newest, points[len(points)-1].time)
	}
	if newest == 0 {
		return windows.Span{}
	}
	return c.periodAt(newest)
}

func (c *series) join(other answer, by comparison) {
	earlier, _ := other.(*series)
	c.compared = map[lineKey][]point{}

	for _, key := range sortedKeys(earlier.lines) {
		var points []point
		for _, p := range earlier.lines[key] {
			period := earlier.periodAt(p.time)
			moved, ok := by.place(period, c.window)
			if p.time == period.Until.Millis() {
				p.time = moved.Until.Millis()
			} else {
				p.time = moved.After.Millis()
			}

			// When the clocks go back, two hours have the same place.
			isTaken := len(points) > 0 && points[len(points)-1].time == p.time
			if ok && !isTaken {
				points = append(points, p)
			}
		}

		if len(points) > 0 && c.admits(key) {
			c.compared[key] = points
		}
	}
}

// admits reports whether there is room for a line of the compared period, and notes a cut if there is none.
func (c *series) admits(key lineKey) bool {
	_, isKnown := c.lines[key]
	if !isKnown && len(c.allKeys()) == maxLines {
		c.notes.cut("the chart has no room for the series that only the compared period has; its limit is %d series", maxLines)
		return false
	}
	return true
}
