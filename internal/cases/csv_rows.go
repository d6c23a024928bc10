package cases

import "strings"

// cell is one value of a CSV row, without the blanks around it.
type cell struct {
	text   string
	quoted bool
}

func (c cell) empty() bool { return c.text == "" && !c.quoted }

// csvRow is a row with the line on which it begins.
type csvRow struct {
	cells []cell
	line  int
}

// width is the number of cells without the empty ones at the end.
func (r *csvRow) width() int {
	n := len(r.cells)
	for n > 0 && r.cells[n-1].text == "" {
		n--
	}
	return n
}

// marked reports whether the row begins with # outside of quotation marks.
func (r *csvRow) marked() bool { return !r.cells[0].quoted && strings.HasPrefix(r.cells[0].text, "#") }

// csvScanner cuts a text into rows by RFC 4180.
//
// encoding/csv does not say whether a value was quoted, which decides its type here, and it
// refuses blanks around a quoted value.
type csvScanner struct {
	text      string // that is left
	line      int
	delimiter string
	blanks    string // that are trimmed; the delimiter is not among them
}

func newCSVScanner(text string, line int, delimiter rune) *csvScanner {
	d := string(delimiter)
	return &csvScanner{text: text, line: line, delimiter: d, blanks: strings.ReplaceAll(" \t\u00a0", d, "")}
}

// next reads the next row that has a value into r, reusing its cells. It reports false at the end.
func (s *csvScanner) next(r *csvRow) (bool, error) {
	for s.text != "" {
		r.cells, r.line = r.cells[:0], s.line
		for more := true; more; {
			c, err := s.cell()
			if err != nil {
				return false, err
			}
			r.cells = append(r.cells, c)
			s.text, more = strings.CutPrefix(s.text, s.delimiter)
		}
		s.text = strings.TrimPrefix(s.text, "\n")
		if s.line++; r.width() > 0 || len(r.cells) == 1 && r.cells[0].quoted {
			return true, nil
		}
	}
	return false, nil
}

// cell reads a value, up to the delimiter or line end that follows it.
func (s *csvScanner) cell() (cell, error) {
	s.text = strings.TrimLeft(s.text, s.blanks)
	if strings.HasPrefix(s.text, `="`) { // how a spreadsheet is told that digits are text
		s.text = s.text[1:]
	}
	if !strings.HasPrefix(s.text, `"`) {
		end := 0
		for end < len(s.text) && s.text[end] != '\n' && (s.text[end] != s.delimiter[0] || !strings.HasPrefix(s.text[end:], s.delimiter)) {
			end++
		}
		value := s.text[:end]
		s.text = s.text[end:]
		return cell{text: strings.TrimRight(value, s.blanks)}, nil
	}
	end := 1
	for {
		n := strings.IndexByte(s.text[end:], '"')
		if n < 0 {
			return cell{}, errorInLine(s.line, "a quotation mark is not closed")
		}
		if end += n + 1; !strings.HasPrefix(s.text[end:], `"`) {
			break
		}
		end++
	}
	value, rest := s.text[1:end-1], strings.TrimLeft(s.text[end:], s.blanks)
	if rest != "" && rest[0] != '\n' && !strings.HasPrefix(rest, s.delimiter) {
		return cell{}, errorInLine(s.line, "unexpected text after the closing quotation mark of %.40q; double each quotation mark inside a value", value)
	}
	s.text, s.line = rest, s.line+strings.Count(value, "\n")
	return cell{strings.ReplaceAll(value, `""`, `"`), true}, nil
}
