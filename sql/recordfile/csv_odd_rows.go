package recordfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
)

var (
	// likeValue matches numbers and times, which are unlikely names of columns.
	likeValue = regexp.MustCompile(`^-?\d[\d.,:/TZ+ -]*$`)
	likeTotal = regexp.MustCompile(`(?i)^((grand )?totals?|sum|summe|gesamt):?$`)
)

func isLikeValue(c csvrows.Cell) bool { return !c.Quoted && likeValue.MatchString(c.Text) }

// marked reports whether the row begins with # outside of quotation marks.
func marked(r *csvrows.Row) bool {
	return !r.Cells[0].Quoted && strings.HasPrefix(r.Cells[0].Text, "#")
}

// oddRows finds rows that fit the table but are probably not what they would be read as: values
// in place of the header, units below the header, a total at the end, and rows that are commented
// out. It only refuses them, since to skip a real record would be as wrong as to read a false one.
type oddRows struct {
	header *csvrows.Row
	width  int // of the table

	rows                int
	first               csvrows.Row
	marked, firstMarked int // rows that begin with #, and the line of the first
	totals, lastTotal   int // rows that begin like a total, and the line of the newest row if it is one
}

// observe looks at the next row.
func (o *oddRows) observe(r *csvrows.Row) error {
	switch o.rows++; {
	case o.rows == 1:
		o.first = csvrows.Row{Cells: slices.Clone(r.Cells), Line: r.Line}
		if o.headerIsData() {
			return errorInLine(o.header.Line, "the first row looks like values; add a header with the names of the columns, or put the names in quotation marks")
		}
	case o.rows == 2 && o.firstIsUnits(r):
		return errorInLine(o.first.Line, "the row looks like units or a second header; remove it, or put its values in quotation marks if it is a record")
	}
	if marked(r) {
		if o.marked++; o.marked == 1 {
			o.firstMarked = r.Line
		}
	}
	if o.lastTotal = 0; o.width > 1 && !r.Cells[0].Quoted && likeTotal.MatchString(r.Cells[0].Text) {
		o.totals, o.lastTotal = o.totals+1, r.Line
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
	for i, name := range o.header.Cells[:o.width] {
		if below := o.first.Cells[i]; !below.Empty() && !name.Empty() && isLikeValue(name) != isLikeValue(below) {
			return false
		}
		values = values || isLikeValue(name)
	}
	return values
}

// firstIsUnits reports whether the first row has no digit, and words where the second has
// several numbers or times.
func (o *oddRows) firstIsUnits(second *csvrows.Row) bool {
	values, words := 0, 0
	for i, c := range o.first.Cells[:o.width] {
		if c.Quoted || strings.ContainsAny(c.Text, "0123456789") {
			return false
		}
		if isLikeValue(second.Cells[i]) {
			if values++; c.Text != "" && !slices.Contains(noValue, c.Text) {
				words++
			}
		}
	}
	return values > 1 && words > 0
}
