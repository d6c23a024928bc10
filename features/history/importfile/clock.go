package importfile

import (
	"fmt"
	"regexp"
	"strings"
)

// otherClockNames name the time of day beside a date, but never a whole time.
const otherClockNames = "timeofday localtime clock hour uhr stunde tageszeit"

// halves finds the other half of the time, if the time column has only dates or only times of day.
type halves struct {
	clock *regexp.Regexp
	// midnight is what spreadsheets and data frames append to a date.
	midnight *regexp.Regexp

	whole    bool   // the layout has the whole time, or the user wants no other column
	column   string // of the time
	hasDates bool   // the time column has the dates, and not the times of day
	// others are the cells that could be the other half, from the first row that has any.
	others []Field
}

func newHalves() *halves {
	return &halves{
		clock:    regexp.MustCompile(`^\d\d?:\d\d`),
		midnight: regexp.MustCompile(`[T ]0?0:00(:00([.,]0+)?)?Z?$`),
	}
}

// dateOf returns a time without its clock, if that shows midnight.
func (h *halves) dateOf(text string) string {
	if !strings.Contains(text, "0:00") {
		return text
	}
	return h.midnight.ReplaceAllString(text, "")
}

// survey looks at a record, whose time is text.
func (h *halves) survey(l *layout, r *record, text string, t *times) {
	if h.whole {
		return
	}
	isDate := func(cell string) bool {
		p := t.split(h.dateOf(cell))
		return p != nil && p[4] == ""
	}

	h.column, h.hasDates = l.time, isDate(text) || (isDigits(text) && len(text) == len("20060102"))
	isDecided := l.knowsClock() || l.exported || l.envelope
	h.whole = isDecided || (!h.hasDates && !h.clock.MatchString(text))
	if h.whole || len(h.others) > 0 {
		return
	}

	for _, f := range r.members {
		cell := strings.TrimSpace(f.text())
		if cell == "" || !l.isField(f.Name) {
			continue
		}

		var isOtherHalf bool
		if h.hasDates {
			isOtherHalf = h.clock.MatchString(cell) || namesClock(f.Name, l.time)
		} else {
			isOtherHalf = isDate(cell)
		}
		if isOtherHalf {
			h.others = append(h.others, Field{Name: f.Name, Cell: cell})
		}
	}
}

// pair returns the value of [Options.TimeColumn] that joins both halves, or "" if there is nothing to join.
func (h *halves) pair() (string, error) {
	if h.whole || len(h.others) == 0 {
		return "", nil
	}
	other, isOnly := h.others[0], len(h.others) == 1

	switch {
	case !h.hasDates && isOnly:
		return other.Name + "," + h.column, nil
	case !h.hasDates:
		return "", fmt.Errorf("the column %.60q has only times of day, and several columns have dates; name both columns with --time-column, such as %.130q",
			h.column, other.Name+","+h.column)
	case isOnly && namesClock(other.Name, h.column) && h.clock.MatchString(other.Cell):
		return h.column + "," + other.Name, nil
	}

	// A value such as 07:30 can also be a duration, and the hour 1 can begin or end at one o'clock.
	return "", fmt.Errorf("the column %.60q has only dates, and %.40q in the column %.60q may be a time of day; "+
		"set --time-column to %.130q to join times such as 14:30 to the dates, or to %.70q to import all readings at midnight",
		h.column, other.Cell, other.Name, h.column+","+other.Name, h.column+",")
}

// namesClock reports whether a column has a usual name for the time of day, or a name that matches the
// column of the date, as "Start time" matches "Start date".
func namesClock(name, dateColumn string) bool {
	name, dateColumn = plainName(name), plainName(dateColumn)
	for date := range strings.FieldsSeq(dateNames) {
		before, after, found := strings.Cut(dateColumn, date)
		hasSameWords := found && strings.HasPrefix(name, before) && strings.HasSuffix(name, after)
		if hasSameWords && among(clockNames, strings.TrimSuffix(name[len(before):], after)) {
			return true
		}
	}
	return among(clockNames, name) || among(otherClockNames, name)
}
