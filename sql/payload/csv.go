package payload

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql/pipeline"
)

// columns are the columns of CSV. A column whose name is empty is ignored.
type columns struct {
	names   []string
	members [][]byte // each name as it begins a member of a JSON object
}

func newColumns(names []string) *columns {
	c := &columns{names: names, members: make([][]byte, len(names))}
	for i, name := range names {
		if name != "" {
			c.members[i] = append(appendString(nil, name), ':')
		}
	}
	return c
}

// named reports whether a row consists of the names of the columns, as a header does.
func (c *columns) named(r *csvrows.Row) bool {
	return slices.EqualFunc(r.Cells[:r.Width()], c.names, func(cell csvrows.Cell, name string) bool { return strings.EqualFold(cell.Text, name) })
}

// csvDecoder converts each line of CSV to a JSON object.
type csvDecoder struct {
	row csvrows.Row
	// known has the columns of the previous header, which the next message usually repeats.
	known       *columns
	knownHeader string
	knownBy     rune // the delimiter
}

// convert adds an event for each line. A bad line is an error of its event alone.
func (d *csvDecoder) convert(f *Format, data []byte, out *converted) *Error {
	data, text, s, err := openCSV(f, data)
	if err != nil {
		return err
	}
	cols := f.columns
	if f.header {
		if cols, err = d.header(f, text, s); err != nil {
			return err
		}
	}
	for lines := 0; ; lines++ {
		ok, syntax := s.Next(&d.row)
		switch {
		case syntax != nil:
			err = csvError(syntax)
		case !ok && lines == 0 && f.header:
			return malformed("the CSV has only one line, which is read as its header; if the messages have no header, set the pipeline's columns")
		case !ok && lines == 0:
			return malformed("the CSV has no line with a value")
		case !ok:
			return nil
		case cols.named(&d.row):
			continue
		case !utf8.ValidString(text[d.row.Start:d.row.End]):
			err = lineError(d.row.Line, "the line is not valid UTF-8")
		default:
			err = d.convertRow(f, cols, out)
		}
		if err := out.add(data[d.row.Start:d.row.End], err); err != nil {
			return err
		}
	}
}

// openCSV returns the UTF-8 text of a payload without what surrounds its rows, both as bytes and as
// a string, and a scanner for that text.
func openCSV(f *Format, data []byte) ([]byte, string, *csvrows.Scanner, *Error) {
	if isUTF16(data) {
		data = fromUTF16(data)
	}
	data = bytes.TrimRight(bytes.TrimPrefix(data, []byte("\ufeff")), "\x00\x1a") // 1a ends a text file of DOS
	if isBinary(data, f.delimiter) {
		return nil, "", nil, malformed("the payload is binary data, but the pipeline's format is csv")
	}
	if beginsAsJSON(data) {
		return nil, "", nil, malformed("the payload is JSON, but the pipeline's format is csv")
	}
	text, line, named := csvrows.CutSepLine(string(data))
	if named != 0 && named != f.delimiter {
		return nil, "", nil, lineError(1, "the line declares the delimiter %q, but the pipeline's delimiter is %q", named, f.delimiter)
	}
	s := csvrows.NewScanner(text, line, f.delimiter)
	s.MaxCells = pipeline.MaxColumns
	return data[len(data)-len(text):], text, s, nil
}

// isBinary reports whether the first bytes of a payload show that it is no text in any encoding
// that extends ASCII. Such a payload is one error, and not an error for each of its lines.
func isBinary(data []byte, delimiter rune) bool {
	return len(data) > 0 && !utf8.RuneStart(data[0]) || slices.ContainsFunc(data[:min(len(data), textPrefix)], func(b byte) bool {
		return isControl(rune(b)) && rune(b) != delimiter
	})
}

// beginsAsJSON reports whether a text begins with an object that has a quoted name, or with an
// array of such objects. A brace alone could be part of a cell, as in a GUID.
func beginsAsJSON(text []byte) bool {
	const blanks = " \t\r\n"
	text = bytes.TrimLeft(bytes.TrimPrefix(bytes.TrimLeft(text, blanks), []byte("[")), blanks)
	text, object := bytes.CutPrefix(text, []byte("{"))
	return object && bytes.HasPrefix(bytes.TrimLeft(text, blanks), []byte(`"`))
}

// isUTF16 reports whether a text has a byte order mark of UTF-16, as Windows programs write it.
func isUTF16(b []byte) bool {
	return bytes.HasPrefix(b, []byte{0xff, 0xfe}) || bytes.HasPrefix(b, []byte{0xfe, 0xff})
}

func fromUTF16(b []byte) []byte {
	var order binary.ByteOrder = binary.LittleEndian
	if b[0] == 0xfe {
		order = binary.BigEndian
	}
	units := make([]uint16, len(b)/2-1)
	for i := range units {
		units[i] = order.Uint16(b[2+2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}

// header reads the header and returns the columns of the lines below it.
func (d *csvDecoder) header(f *Format, text string, s *csvrows.Scanner) (*columns, *Error) {
	r := &d.row
	ok, err := s.Next(r)
	switch {
	case err != nil:
		return nil, csvError(err)
	case !ok || r.Width() == 0:
		return nil, malformed("the CSV has no header")
	case f.columns != nil:
		return f.columns, nil
	case d.known != nil && d.knownHeader == text[r.Start:r.End] && d.knownBy == f.delimiter:
		return d.known, nil
	case !utf8.ValidString(text[r.Start:r.End]):
		return nil, lineError(r.Line, "the header is not valid UTF-8")
	}
	names, seen := make([]string, r.Width()), map[string]bool{}
	for i, c := range r.Cells[:len(names)] {
		other := strings.IndexAny(c.Text, csvrows.Delimiters)
		switch {
		case !c.Quoted && isNumber(c.Text):
			return nil, lineError(r.Line, "the header has the number %.40s in place of a name; if the messages have no header, set the pipeline's columns", c.Text)
		case !c.Quoted && len(names) == 1 && other >= 0:
			return nil, lineError(r.Line, "the header %.60q does not contain the delimiter %q; set the pipeline's delimiter to %q", c.Text, f.delimiter, c.Text[other])
		case c.Text != "" && seen[c.Text]:
			return nil, lineError(r.Line, "the header repeats the name %.60q; each column needs a unique name", c.Text)
		}
		names[i], seen[c.Text] = strings.Clone(c.Text), true
	}
	d.known, d.knownHeader, d.knownBy = newColumns(names), strings.Clone(text[r.Start:r.End]), f.delimiter
	return d.known, nil
}

// convertRow appends the current row as an object.
func (d *csvDecoder) convertRow(f *Format, cols *columns, out *converted) *Error {
	r := &d.row
	if len(r.Cells) < len(cols.names) || r.Width() > len(cols.names) {
		amount, source := "few", "the header has"
		if len(r.Cells) > len(cols.names) {
			amount = "many"
		}
		if f.columns != nil {
			source = "the pipeline's columns list"
		}
		return lineError(r.Line, "the line has too %s cells: it has %d with the delimiter %q, but %s %d", amount, len(r.Cells), f.delimiter, source, len(cols.names))
	}
	b, separator := out.text, byte('{')
	for i, member := range cols.members {
		if member != nil {
			b, separator = appendCell(append(append(b, separator), member...), r.Cells[i], f.delimiter), ','
		}
	}
	out.text = append(b, '}')
	return nil
}

func lineError(line int, format string, args ...any) *Error {
	return malformed("cannot read line %d of the CSV: %s", line, fmt.Sprintf(format, args...))
}

func csvError(err error) *Error {
	if e, ok := errors.AsType[*csvrows.Error](err); ok {
		return lineError(e.Line, "%s", e.Cause)
	}
	return malformed("cannot read the CSV: %v", err)
}

// appendCell appends a cell as a JSON value. The type depends on the cell alone, so that a reading
// has the same type however the device groups its readings into messages.
func appendCell(dst []byte, c csvrows.Cell, delimiter rune) []byte {
	if c.Quoted {
		return appendString(dst, c.Text)
	}
	switch c.Text {
	case "", "null", "NULL", "NaN", "nan", "NAN", "-nan":
		return append(dst, "null"...)
	case "true", "True", "TRUE":
		return append(dst, "true"...)
	case "false", "False", "FALSE":
		return append(dst, "false"...)
	}
	number := c.Text
	if delimiter == ';' { // it is the delimiter of the countries that write a decimal comma
		number = strings.Replace(number, ",", ".", 1)
	}
	if !isNumber(number) {
		return appendString(dst, c.Text)
	}
	digits := strings.TrimLeft(number, "+-")
	if number[0] == '-' {
		dst = append(dst, '-')
	}
	if digits[0] == '.' {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

// isNumber reports whether a cell is a number. These are the numbers of JSON, and decimals such as
// +21.5 and .5. Identifiers that would lose characters as numbers are excluded: 007, +4930123,
// 12E3, and integers that no bigint holds.
func isNumber(cell string) bool {
	s := cell
	if s != "" && (s[0] == '-' || s[0] == '+') {
		s = s[1:]
	}
	whole, s := cutDigits(s)
	if len(whole) > 1 && whole[0] == '0' {
		return false
	}
	s, point := strings.CutPrefix(s, ".")
	fraction, s := cutDigits(s)
	if point && fraction == "" || !point && (whole == "" || cell[0] == '+') {
		return false
	}
	if s == "" {
		if point || len(whole) < 19 {
			return true
		}
		_, err := strconv.ParseInt(cell, 10, 64)
		return err == nil
	}
	if s[0] != 'e' && s[0] != 'E' {
		return false
	}
	signed := len(s) > 1 && (s[1] == '-' || s[1] == '+')
	if s = s[1:]; signed {
		s = s[1:]
	}
	exponent, s := cutDigits(s)
	return exponent != "" && s == "" && (point || signed)
}

func cutDigits(s string) (digits, rest string) {
	n := 0
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return s[:n], s[n:]
}
