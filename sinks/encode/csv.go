package encode

import (
	"bytes"
	"io"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// csvFile writes CSV as RFC 4180 describes, in the form that Excel opens correctly.
type csvFile struct {
	text
	table   *table
	scratch []byte
}

func newCSV(w io.Writer, columns []rows.Column) *csvFile {
	// Without a byte order mark, Excel assumes the legacy code page of the system.
	c := &csvFile{text: text{w: w, out: []byte("\uFEFF")}, table: newTable(CSV, columns)}
	for i, column := range columns {
		if i > 0 {
			c.out = append(c.out, ',')
		}
		c.out = appendText(c.out, []byte(column.Name))
	}
	c.out = append(c.out, "\r\n"...)
	return c
}

func (c *csvFile) Write(row []rows.Member) error {
	cells, err := c.table.arrange(row)
	if err != nil {
		return err
	}
	for i, v := range cells {
		if i > 0 {
			c.out = append(c.out, ',')
		}
		switch {
		case v == nil && len(cells) == 1:
			c.out = append(c.out, `""`...) // readers skip an empty line
		case v == nil:
		case v.Kind == rows.String:
			c.out = appendText(c.out, v.Text)
		case v.Kind == rows.Nested:
			c.scratch = appendJSON(c.scratch[:0], v)
			c.out = appendText(c.out, c.scratch)
		default:
			c.out = append(c.out, v.JSON...)
		}
	}
	return c.endLine("\r\n")
}

// appendText appends a cell. An empty text is quoted, which distinguishes it from null. Semicolons
// and tabs are quoted because some spreadsheets split cells there.
func appendText(out, s []byte) []byte {
	formula := len(s) > 0 && strings.IndexByte("=+-@\t\r\n", s[0]) >= 0 && !isNumber(s)
	if !formula && len(s) > 0 && !bytes.ContainsAny(s, ",;\t\"\r\n") {
		return append(out, s...)
	}
	out = append(out, '"')
	if formula {
		out = append(out, '\'') // a device must not be able to make a spreadsheet run a formula
	}
	for _, b := range s {
		if b == '"' {
			out = append(out, '"')
		}
		out = append(out, b)
	}
	return append(out, '"')
}

// isNumber reports whether s is a decimal number, such as -5, +1.5 or -2e-3.
func isNumber(s []byte) bool {
	const digits = "0123456789"
	unsigned := func(s []byte) []byte {
		if len(s) > 0 && (s[0] == '+' || s[0] == '-') {
			return s[1:]
		}
		return s
	}
	s = unsigned(s)
	if at := bytes.IndexAny(s, "eE"); at >= 0 {
		exponent := unsigned(s[at+1:])
		if len(exponent) == 0 || len(bytes.TrimLeft(exponent, digits)) > 0 {
			return false
		}
		s = s[:at]
	}
	whole, fraction, _ := bytes.Cut(s, []byte("."))
	return len(whole)+len(fraction) > 0 && len(bytes.TrimLeft(whole, digits))+len(bytes.TrimLeft(fraction, digits)) == 0
}
