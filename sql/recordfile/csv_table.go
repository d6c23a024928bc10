package recordfile

import (
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/pipeline"
)

// csvOptions say how a CSV text is read.
type csvOptions struct {
	delimiter    rune // 0: it is found out
	usual        rune // the delimiter of a table with one column
	allText      bool // no value is a number
	reference    bool // see Options
	types        pipeline.ColumnTypes
	leastColumns int // a text with fewer is errNoTable
}

var errNoTable = errors.New("the text is not a table in CSV format")

var errEnough = errors.New("enough CSV records have been read (a signal to stop reading, not a failure)")

// delimiters are those that are found without being named.
const delimiters = csvrows.Delimiters

// table is a CSV text that has been checked: each row fits the header.
//
// The text is read twice. The first pass checks the rows and learns the type of each column, and
// the second writes the records. Keeping the cells instead would take many times the file's size.
type table struct {
	text      string
	line      int // of the beginning of text
	delimiter rune
	header    csvrows.Row
	columns   []csvColumn
}

// splitCSV makes an object of each row, with the names of the header.
func splitCSV(b []byte, o csvOptions) (Records, error) {
	text, line, named := csvrows.CutSepLine(string(b))
	if o.delimiter == 0 {
		o.delimiter = named
	}
	t, err := findTable(text, line, o)
	if err != nil {
		return Records{}, err
	}
	if len(t.columns) < o.leastColumns {
		return Records{}, errNoTable
	}
	if err := t.settleTypes(o.allText, o.types); err != nil {
		return Records{}, err
	}
	var typed []referenceColumn
	if o.reference {
		if typed, err = t.referenceColumns(); err != nil {
			return Records{}, err
		}
	}
	var all Records
	limits := Options{reference: o.reference}
	err = t.eachRow(func(r *csvrows.Row) error {
		b := append(make([]byte, 0, 24*len(t.columns)), '{')
		for i := range t.columns {
			switch c := &t.columns[i]; {
			case c.member == nil:
			case typed == nil:
				b = append(c.appendValue(append(b, c.member...), r.Cells[i]), ',')
			default:
				b = append(typed[i].appendValue(append(b, c.member...), r.Cells[i], r.Line), ',')
			}
		}
		b[len(b)-1] = '}'
		all.add(b, r.Line)
		if all.size += len(b); limits.enough(&all) {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	all.warnings = warningsOf(typed)
	return all, err
}

// findTable reads a text with the delimiter that gives a table of several columns. If none does,
// the error is that of the delimiter that the header has most often.
func findTable(text string, line int, o csvOptions) (*table, error) {
	if o.delimiter != 0 {
		return checkTable(text, line, o.delimiter)
	}
	var found []*table
	var firstErr error
	widest := 1
	for _, d := range delimiters {
		t, err := checkTable(text, line, d)
		switch n := len(t.header.Cells); {
		case n < 2:
		case err != nil && n > widest:
			firstErr, widest = err, n
		case err == nil && !slices.ContainsFunc(t.header.Cells, endsInDelimiter):
			found = append(found, t)
		}
	}
	switch {
	case len(found) > 1:
		return nil, errorInLine(found[0].header.Line, "both %q and %q could be the delimiter; add a first line such as sep=; to name the delimiter",
			found[0].delimiter, found[1].delimiter)
	case len(found) == 1 && len(found[0].header.Cells) >= widest:
		return found[0], nil
	case o.leastColumns > 1 && firstErr == nil:
		return nil, errNoTable
	case firstErr != nil:
		return nil, firstErr
	}
	t, err := checkTable(text, line, o.usual)
	if err == nil {
		err = t.checkSingleColumn()
	}
	return t, err
}

// endsInDelimiter reports whether a name shows that the header was cut at the blank after a delimiter.
func endsInDelimiter(c csvrows.Cell) bool {
	return !c.Quoted && c.Text != "" && strings.Contains(delimiters, c.Text[len(c.Text)-1:])
}

// checkSingleColumn refuses what only seems to have one column: a table below a title, or one
// with a delimiter that is not found by itself.
func (t *table) checkSingleColumn() error {
	if len(t.columns) != 1 || t.header.Cells[0].Quoted {
		return nil
	}
	name := t.header.Cells[0].Text
	for _, d := range delimiters + " :~^" {
		parts := func(s string) int { return len(strings.FieldsFunc(s, func(r rune) bool { return r == d })) }
		rows, like, first := 0, 0, 0
		err := t.eachRow(func(r *csvrows.Row) error {
			n := 1
			if !r.Cells[0].Quoted {
				n = parts(r.Cells[0].Text)
			}
			if rows++; rows == 1 {
				first = n
			}
			if n > 1 && (n == parts(name) || n == first && strings.ContainsRune(delimiters, d)) {
				like++
			}
			return nil
		})
		if err != nil {
			return err
		}
		if rows > 0 && like == rows {
			return errorInLine(t.header.Line, "the header %.60q is one column, but the rows seem to have several with %q between them; "+
				"remove any title above the header, add a first line such as sep=;, or put the name in quotation marks if it is one column", name, d)
		}
	}
	return nil
}

// checkTable reads the header and checks the rows. With an error, the table still has its header.
func checkTable(text string, line int, delimiter rune) (*table, error) {
	t := &table{delimiter: delimiter}
	s := csvrows.NewScanner(text, line, delimiter)
	if ok, err := t.readHeader(s); !ok {
		return t, err
	}
	t.text, t.line = s.Rest()
	t.columns = make([]csvColumn, t.header.Width())
	seen := map[string]bool{}
	for i := range t.columns {
		name := strings.TrimSpace(t.header.Cells[i].Text)
		if seen[name] {
			return t, errorInLine(t.header.Line, "column %d repeats the name %q; each column needs a unique name", i+1, name)
		}
		if name != "" {
			seen[name], t.columns[i].member = true, append(Quote(name), ':')
		}
	}
	if len(seen) == 0 {
		return t, errorInLine(t.header.Line, "the header has no column names")
	}
	odd := oddRows{header: &t.header, width: len(t.columns)}
	err := t.eachRow(func(r *csvrows.Row) error {
		if err := t.fits(r); err != nil {
			return err
		}
		for i := range t.columns {
			t.columns[i].observe(r.Cells[i], r.Line)
		}
		return odd.observe(r)
	})
	if err != nil {
		return t, err
	}
	return t, odd.end()
}

// readHeader reads the first row that is no comment. A row that begins with # is the header only
// if the row below it is as wide, has several cells, and does not begin with # and a blank.
func (t *table) readHeader(s *csvrows.Scanner) (bool, error) {
	for {
		if ok, err := s.Next(&t.header); !ok || !marked(&t.header) {
			return ok, err
		}
		ahead, below := *s, csvrows.Row{}
		ok, _ := ahead.Next(&below) // an error there is reported when the row is read
		if ok && len(below.Cells) > 1 && len(below.Cells) == len(t.header.Cells) && !strings.HasPrefix(t.header.Cells[0].Text, "# ") {
			return true, nil
		}
	}
}

// eachRow visits the rows below the header, without comments and repetitions of the header.
func (t *table) eachRow(visit func(*csvrows.Row) error) error {
	s := csvrows.NewScanner(t.text, t.line, t.delimiter)
	for r := new(csvrows.Row); ; {
		if ok, err := s.Next(r); !ok {
			return err
		}
		comment := marked(r) && len(r.Cells) == 1 && len(t.columns) > 1
		if comment || len(t.columns) > 1 && slices.Equal(r.Cells, t.header.Cells) {
			continue
		}
		if err := visit(r); err != nil {
			return err
		}
	}
}

// fits checks that a row has a value for each column, and none that has no name.
func (t *table) fits(r *csvrows.Row) error {
	if len(r.Cells) < len(t.columns) {
		return errorInLine(r.Line, "the row has %s with %q between them, but the header in line %d has %s; add a delimiter for each empty value",
			plural.Count(len(r.Cells), "value"), t.delimiter, t.header.Line, plural.Count(len(t.columns), "name"))
	}
	if r.Width() > len(t.columns) {
		return errorInLine(r.Line, "the row has %s with %q between them, but the header in line %d has %s; remove any title above the header, and put values that contain the delimiter in quotation marks",
			plural.Count(r.Width(), "value"), t.delimiter, t.header.Line, plural.Count(len(t.columns), "name"))
	}
	for i := range t.columns {
		if t.columns[i].member == nil && r.Cells[i].Text != "" {
			return errorInLine(t.header.Line, "column %d has no name, but has a value in line %d; add a name to the header", i+1, r.Line)
		}
	}
	return nil
}
