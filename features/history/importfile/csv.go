package importfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
)

const (
	// maxTitleRows is how many rows may stand above the header.
	maxTitleRows = 50
	maxColumns   = 10_000
)

// header is a row that may be the header of a CSV file.
type header struct {
	names     []string
	line      int
	delimiter rune
	titles    int             // the rows above it
	rest      csvrows.Scanner // continues below it
	// rank is 0 for any row, 1 if the row names a time column, and 2 if a time also follows in that column.
	rank int
}

// findHeader returns the first row of the highest rank, with the delimiter that gives it the most cells.
// A title such as "Date: 5 May" can name a time column too, but no time follows below it.
// tooWide is the line of the first row that has too many cells, or 0.
func findHeader(text string, o *Options) (best header, tooWide int) {
	text, line, declared := csvrows.CutSepLine(text)
	delimiters := csvrows.Delimiters
	if declared != 0 {
		delimiters = string(declared)
	}
	for _, delimiter := range delimiters {
		s := csvrows.NewScanner(text, line, delimiter)
		s.MaxCells = maxColumns
		var row, next csvrows.Row
		for titles := range maxTitleRows {
			if more, err := s.Next(&row); err != nil {
				if len(row.Cells) > maxColumns {
					tooWide = cmp.Or(tooWide, row.Line)
				}
				continue
			} else if !more {
				break
			}
			h := header{names: appendTexts(nil, &row), line: row.Line, delimiter: delimiter, titles: titles, rest: *s}
			at := slices.IndexFunc(h.names, func(name string) bool { return isTimeColumn(name, o) })
			if below := *s; at >= 0 && len(h.names) > 1 {
				h.rank = 1
				// A row that contains a time is a title, such as "Date;5.1.2024" above "Time;10:00".
				if more, _ := below.Next(&next); more && !slices.ContainsFunc(h.names, looksLikeTime) && at < len(next.Cells) && mayBeTime(next.Cells[at].Text) {
					h.rank = 2
				}
			}
			if h.rank > best.rank || h.rank == best.rank && len(h.names) > len(best.names) && (h.rank < 2 || h.line == best.line) {
				best = h
			}
			if h.rank == 2 {
				break
			}
		}
	}
	return best, tooWide
}

// mayBeTime reports whether a cell below a time column is data. An export leaves $time empty in some rows.
func mayBeTime(cell string) bool { return cell == "" || strings.ContainsAny(cell, "0123456789") }

// isFlux reports whether a row is the header of a table from InfluxDB 2. Such a file can have several tables
// with different columns, each below annotations that begin with #.
func isFlux(names []string) bool {
	return slices.Contains(names, "_time") && slices.Contains(names, "table")
}

func appendTexts(texts []string, row *csvrows.Row) []string {
	for _, c := range row.Cells[:row.Width()] {
		texts = append(texts, c.Text)
	}
	return texts
}

func openCSV(text string, o *Options) (*table, error) {
	if lines := strings.SplitAfterN(text, "\n", 5); len(lines) == 5 && strings.HasPrefix(strings.TrimPrefix(text, `"`), "TOA5") {
		text = "\n" + lines[1] + "\n\n" + lines[4] // a Campbell logger's line of units would pass for the header
	}
	h, tooWide := findHeader(text, o)
	if h.rank == 0 && tooWide > 0 { // h is that line with a wrong delimiter, or a row of values
		return nil, fmt.Errorf("line %d has more than %d columns; split the file into files with fewer columns, and keep the time in each", tooWide, maxColumns)
	}
	if h.names == nil {
		return nil, errors.New("the file has no row that can be read as a CSV header")
	}
	if h.rank == 0 {
		_, err := findLayout(h.names, o)
		return nil, fmt.Errorf("line %d: %w", h.line, cmp.Or(err, errors.New("the header has only one column")))
	}
	exported := slices.Contains(h.names, exportArrival) // an export has a column for each spelling of a field
	for i, name := range h.names {
		same := func(other string) bool { return other == name || (!exported && strings.EqualFold(other, name)) }
		if name != "" && slices.ContainsFunc(h.names[:i], same) {
			return nil, fmt.Errorf("line %d: the header has the column %.60q twice; rename one of them", h.line, name)
		}
	}
	t := &table{columns: h.names, each: func(visit func(*record) error) error { return h.each(o, visit) }}
	if h.delimiter == ',' {
		t.decimal = Point
	}
	if h.titles > 0 && !isFlux(h.names) {
		t.notes = append(t.notes, fmt.Sprintf("the header is on line %d, and the lines above it are left out", h.line))
	}
	return t, nil
}

// each implements [table.each].
func (h header) each(o *Options, visit func(*record) error) error {
	s, flux := h.rest, isFlux(h.names)
	var cells []string
	var row csvrows.Row
	var r record
	for {
		before, _ := s.Rest()
		if more, err := s.Next(&row); !more {
			return err
		}
		cells = appendTexts(cells[:0], &row)
		if flux && isFlux(cells) {
			h.names, h.line = slices.Clone(cells), row.Line
		}
		annotation := flux && len(cells) > 0 && among("#group #datatype #default", cells[0])
		if annotation || slices.Equal(cells, h.names) {
			continue // files that were put together repeat their header
		}
		r.place, r.members = "line "+strconv.Itoa(row.Line), r.members[:0]
		if len(cells) > len(h.names) {
			return fmt.Errorf("%s has %d cells, but the header on line %d has %d; put quotation marks around each value that contains %q", r.place, len(cells), h.line, len(h.names), h.delimiter)
		}
		// Spreadsheets leave out empty cells at the end of a row, but they do end the row.
		if rest, _ := s.Rest(); rest == "" && len(row.Cells) < len(h.names) && !strings.HasSuffix(before, "\n") {
			return fmt.Errorf("%s has %d cells instead of %d and no line end, so the file seems to be cut off", r.place, len(row.Cells), len(h.names))
		}
		for i, cell := range cells {
			switch {
			case cell == "", h.names[i] == "" && i == 0 && isDigits(cell): // pandas and R number their rows
			case flux && o.Raw && among("result table _start _stop", h.names[i]): // these differ between two exports of a row
			case h.names[i] == "":
				return fmt.Errorf("%s has the value %.40q in column %d, which has no name in the header on line %d", r.place, cell, i+1, h.line)
			default:
				r.members = append(r.members, Field{Name: h.names[i], Cell: cell})
			}
		}
		if len(r.members) == 0 {
			continue
		}
		if err := visit(&r); err != nil {
			return err
		}
	}
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
