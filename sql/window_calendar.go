package sql

import (
	"cmp"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// maxYears bounds a tumbling window of weeks, months or years.
const maxYears = 100

// months returns the length of a unit in months, or 0 if the unit has a fixed length.
func (u unit) months() int {
	switch u {
	case unitYear:
		return 12
	case unitQuarter:
		return 3
	case unitMonth:
		return 1
	}
	return 0
}

// ofCalendar reports whether the unit is a week or longer.
func (u unit) ofCalendar() bool { return u == unitWeek || u.months() > 0 }

// windowEdges returns the definition of a tumbling or hopping window.
func (c *compiler) windowEdges(w *windowDef) (def *windows.Window, err error) {
	def = &windows.Window{Origin: c.origin()}
	offset := *cmp.Or(w.offset, &span{unit: unitDay})
	for _, s := range []span{w.size, w.hop, offset} {
		if s.unit.ofCalendar() {
			if err := c.requires(windows.Rules5, s.pos, "a window with the unit "+s.unit.String()); err != nil {
				return nil, err
			}
			def.Origin = windows.Origin // weeks start on Monday, and the Unix epoch is a Thursday
		}
	}
	if def.Size, def.Months, err = windowSize(w); err != nil {
		return nil, err
	}
	if def.Hop = def.Size; w.kind == hopping {
		if def.Hop, err = spanTicks(w.hop, 1); err != nil {
			return nil, err
		}
	}
	if def.Zone, err = c.windowZone(w, def.Size); err != nil {
		return nil, err
	}
	return def, setOffset(def, offset)
}

// windowSize returns the size of a tumbling or hopping window, and its months if it has such a unit.
func windowSize(w *windowDef) (size windows.Tick, months int, err error) {
	s := w.size
	if w.kind != tumbling || !s.unit.ofCalendar() {
		size, err = spanTicks(s, 1)
		return size, 0, err
	}
	if s.n <= 0 {
		return 0, 0, errorAt(s.pos, "a positive number", "the duration %s is zero or negative", s.text("Duration"))
	}
	n := int(min(s.n, maxYears*366)) // too long in any of these units, but too small to overflow
	months = n * s.unit.months()
	size = cmp.Or(windows.MonthsSize(months), windows.Tick(n)*s.unit.fixed())
	if size > windows.MonthsSize(12*maxYears) {
		return 0, 0, errorAt(s.pos, "at most "+plural(maxYears, "year"), "the duration %s is too long", s.text("Duration"))
	}
	return size, months, nil
}

// setOffset reduces an offset, so that equal windows have equal plans, and puts it into def.
func setOffset(def *windows.Window, s span) (err error) {
	switch {
	case s.unit.months() == 0:
		if def.Offset, err = spanTicks(s, -maxSpan); def.Months == 0 {
			def.Offset = (def.Offset%def.Hop + def.Hop) % def.Hop
		}
		return err
	case def.Months == 0:
		return errorAt(s.pos, "week, "+fixedUnits, "%s needs a window of months or years", s.text("Offset"))
	}
	def.MonthOffset = (int(s.n%int64(def.Months)) + def.Months) * s.unit.months() % def.Months
	return nil
}

// windowZone returns the time zone of a window of this size, or nil if it has none.
func (c *compiler) windowZone(w *windowDef, size windows.Tick) (windows.Zone, error) {
	if w.zone == nil {
		return nil, nil
	}
	if w.kind == hopping || size%windows.Day != 0 {
		if err := c.requires(windows.Rules5, w.zone.Pos, "a time zone for a window other than tumbling days"); err != nil {
			return nil, err
		}
	}
	zone, ok := timezone.Find(w.zone.value.Str())
	if !ok {
		return nil, unknownZone(w.zone, w.zone.value.Str())
	}
	c.usesNew("a window in a time zone")
	c.q.windowNames.zone = w.zone.value.Str()
	return zone, nil
}

// sizeText returns the size of a window in words, such as "5 minutes" or "3 months".
func sizeText(w *windows.Window) string {
	switch {
	case w.Months == 0:
		return spanText(w.Size)
	case w.Months%12 == 0:
		return plural(w.Months/12, "year")
	}
	return plural(w.Months, "month")
}
