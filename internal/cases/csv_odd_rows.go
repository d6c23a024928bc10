package cases

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// likeValue matches numbers and times, which are unlikely names of columns.
	likeValue = regexp.MustCompile(`^-?\d[\d.,:/TZ+ -]*$`)
	likeTotal = regexp.MustCompile(`(?i)^((grand )?totals?|sum|summe|gesamt):?$`)
)

func (c cell) likeValue() bool { return !c.quoted && likeValue.MatchString(c.text) }

// oddRows finds rows that fit the table but are probably not what they would be read as: values
// in place of the header, units below the header, a total at the end, and rows that are commented
// out. It only refuses them, since to skip a real record would be as wrong as to read a false one.
type oddRows struct {
	header *csvRow
	width  int // of the table

	rows                int
	first               csvRow
	marked, firstMarked int // rows that begin with #, and the line of the first
	totals, lastTotal   int // rows that begin like a total, and the line of the newest row if it is one
}

// observe looks at the next row.
func (o *oddRows) observe(r *csvRow) error {
	switch o.rows++; {
	case o.rows == 1:
		o.first = csvRow{slices.Clone(r.cells), r.line}
		if o.headerIsData() {
			return errorInLine(o.header.line, "the first row looks like values; add a header with the names of the columns, or put the names in quotation marks")
		}
	case o.rows == 2 && o.firstIsUnits(r):
		return errorInLine(o.first.line, "the row looks like units or a second header; remove it, or put its values in quotation marks if it is a record")
	}
	if r.marked() {
		if o.marked++; o.marked == 1 {
			o.firstMarked = r.line
		}
	}
	if o.lastTotal = 0; o.width > 1 && !r.cells[0].quoted && likeTotal.MatchString(r.cells[0].text) {
		o.totals, o.lastTotal = o.totals+1, r.line
	}
	return nil
}

// end reports what only all rows together show.
func (o *oddRows) end() error {
	switch {
	case o.marked > 0 && o.marked < o.rows:
		return errorInLine(o.firstMarked, "the row starts with #; remove it if it is a comment, or put its first value in quotation marks")
	case o.totals == 1 && o.lastTotal > 0 && o.rows > 1:
		return errorInLine(o.lastTotal, "the row looks like a total; remove it, or put its first value in quotation marks if it is a record")
	}
	return nil
}

// headerIsData reports whether the header has numbers or times, and in the same columns as the first row.
func (o *oddRows) headerIsData() bool {
	values := false
	for i, name := range o.header.cells[:o.width] {
		if below := o.first.cells[i]; !below.empty() && !name.empty() && name.likeValue() != below.likeValue() {
			return false
		}
		values = values || name.likeValue()
	}
	return values
}

// firstIsUnits reports whether the first row has no digit, and words where the second has
// several numbers or times.
func (o *oddRows) firstIsUnits(second *csvRow) bool {
	values, words := 0, 0
	for i, c := range o.first.cells[:o.width] {
		if c.quoted || strings.ContainsAny(c.text, "0123456789") {
			return false
		}
		if second.cells[i].likeValue() {
			if values++; c.text != "" && !slices.Contains(noValue, c.text) {
				words++
			}
		}
	}
	return values > 1 && words > 0
}
