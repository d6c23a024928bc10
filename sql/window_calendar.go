package sql

import (
	"cmp"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// maxYears bounds a tumbling window of weeks, months or years.
const maxYears = 100

// windowEdges returns the definition of a tumbling or hopping window.
func (c *compiler) windowEdges(w *syntax.WindowDef) (def *windows.Window, err error) {
	def = &windows.Window{Origin: c.origin()}
	offset := *cmp.Or(w.Offset, &syntax.Span{Unit: syntax.UnitDay})
	for _, s := range []syntax.Span{w.Size, w.Hop, offset} {
		if s.Unit.OfCalendar() {
			def.Origin = windows.Origin // weeks start on Monday, and the Unix epoch is a Thursday
		}
	}
	if def.Size, def.Months, err = windowSize(w); err != nil {
		return nil, err
	}
	if def.Hop = def.Size; w.Kind == syntax.Hopping {
		if def.Hop, err = spanTicks(w.Hop, 1); err != nil {
			return nil, err
		}
	}
	if def.Zone, err = c.windowZone(w); err != nil {
		return nil, err
	}
	return def, setOffset(def, offset)
}

// windowSize returns the size of a tumbling or hopping window, and its months if it has such a unit.
func windowSize(w *syntax.WindowDef) (size windows.Tick, months int, err error) {
	s := w.Size
	if w.Kind != syntax.Tumbling || !s.Unit.OfCalendar() {
		size, err = spanTicks(s, 1)
		return size, 0, err
	}
	if s.N <= 0 {
		return 0, 0, syntax.ErrorAt(s.Pos, "a positive number", "the duration %s is zero or negative", s.Text("Duration"))
	}
	n := int(min(s.N, maxYears*366)) // too long in any of these units, but too small to overflow
	months = n * s.Unit.Months()
	size = cmp.Or(windows.MonthsSize(months), windows.Tick(n)*s.Unit.Fixed())
	if size > windows.MonthsSize(12*maxYears) {
		return 0, 0, syntax.ErrorAt(s.Pos, "at most "+plural.Count(maxYears, "year"), "the duration %s is too long", s.Text("Duration"))
	}
	return size, months, nil
}

// setOffset reduces an offset, so that equal windows have equal plans, and puts it into def.
func setOffset(def *windows.Window, s syntax.Span) (err error) {
	switch {
	case s.Unit.Months() == 0:
		if def.Offset, err = spanTicks(s, -maxSpan); def.Months == 0 {
			def.Offset = (def.Offset%def.Hop + def.Hop) % def.Hop
		}
		return err
	case def.Months == 0:
		return syntax.ErrorAt(s.Pos, "week, "+syntax.FixedUnits, "%s needs a window of months or years", s.Text("Offset"))
	}
	def.MonthOffset = (int(s.N%int64(def.Months)) + def.Months) * s.Unit.Months() % def.Months
	return nil
}

// windowZone returns the time zone of a window, or nil if it has none.
func (c *compiler) windowZone(w *syntax.WindowDef) (windows.Zone, error) {
	if w.Zone == nil {
		return nil, nil
	}
	zone, ok := timezone.Find(w.Zone.Value.Str())
	if !ok {
		return nil, unknownZone(w.Zone, w.Zone.Value.Str())
	}
	c.q.windowNames.zone = w.Zone.Value.Str()
	return zone, nil
}

// sizeText returns the size of a window in words, such as "5 minutes" or "3 months".
func sizeText(w *windows.Window) string {
	switch {
	case w.Months == 0:
		return spanText(w.Size)
	case w.Months%12 == 0:
		return plural.Count(w.Months/12, "year")
	}
	return plural.Count(w.Months, "month")
}
