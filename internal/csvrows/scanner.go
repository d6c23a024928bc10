package csvrows

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Cell is one value of a row, without the blanks around it.
type Cell struct {
	Text   string
	Quoted bool
}

// Empty reports whether the cell has no value. A quoted cell always has one.
func (c Cell) Empty() bool { return c.Text == "" && !c.Quoted }

// Row is a row of cells.
type Row struct {
	Cells      []Cell
	Line       int // on which the row begins
	Start, End int // of the row in the scanner's text, without the line end
}

// Width returns the number of cells without the blank cells at the end.
func (r *Row) Width() int {
	n := len(r.Cells)
	for n > 0 && r.Cells[n-1].Text == "" {
		n--
	}
	return n
}

// Error says why a row is not valid CSV.
type Error struct {
	Line  int
	Cause string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Cause) }

// A Scanner reads the rows of a text. A copy of a Scanner continues independently.
type Scanner struct {
	// MaxCells limits the cells of a row; 0 means no limit.
	MaxCells int

	text      string
	at, line  int
	delimiter string
	blanks    string // that are trimmed; the delimiter is not among them
}

// NewScanner returns a scanner for a text whose first line has the given number.
func NewScanner(text string, line int, delimiter rune) *Scanner {
	d := string(delimiter)
	return &Scanner{text: text, line: line, delimiter: d, blanks: strings.ReplaceAll(" \t\u00a0", d, "")}
}

// Rest returns the text that has not been read, and the number of its first line.
func (s *Scanner) Rest() (text string, line int) { return s.text[s.at:], s.line }

// Next reads the next row that has a value into r, reusing its cells. It reports false at the end
// of the text. After an *Error, r has the position of the bad row, and the scanner continues with
// the line after it.
func (s *Scanner) Next(r *Row) (bool, error) {
	for s.at < len(s.text) {
		if isLineEnd(s.text[s.at]) {
			s.endLine()
			continue
		}
		r.Cells, r.Line, r.Start = r.Cells[:0], s.line, s.at
		err := s.cells(r)
		for s.at < len(s.text) && !isLineEnd(s.text[s.at]) {
			s.at++
		}
		r.End = s.at
		s.endLine()
		if err != nil {
			return false, err
		}
		if r.Width() > 0 || len(r.Cells) == 1 && r.Cells[0].Quoted {
			return true, nil
		}
	}
	return false, nil
}

func isLineEnd(b byte) bool { return b == '\n' || b == '\r' }

// endLine moves past the line end at the scanner's position.
func (s *Scanner) endLine() {
	if strings.HasPrefix(s.text[s.at:], "\r\n") {
		s.at++
	}
	s.at, s.line = min(s.at+1, len(s.text)), s.line+1
}

func (s *Scanner) cells(r *Row) error {
	for {
		c, err := s.cell()
		if err != nil {
			return err
		}
		if r.Cells = append(r.Cells, c); s.MaxCells > 0 && len(r.Cells) > s.MaxCells {
			return &Error{r.Line, fmt.Sprintf("the line has more than %d cells", s.MaxCells)}
		}
		if !strings.HasPrefix(s.text[s.at:], s.delimiter) {
			return nil
		}
		s.at += len(s.delimiter)
	}
}

// mayBeBlank is a quick test for the first or last byte of a blank.
func mayBeBlank(b byte) bool { return b <= ' ' || b >= utf8.RuneSelf }

// cell reads a value, up to the delimiter or line end that follows it.
func (s *Scanner) cell() (Cell, error) {
	text := s.text[s.at:]
	if text != "" && mayBeBlank(text[0]) {
		text = strings.TrimLeft(text, s.blanks)
	}
	if strings.HasPrefix(text, `="`) { // how a spreadsheet is told that digits are text
		text = text[1:]
	}
	s.at = len(s.text) - len(text)
	if strings.HasPrefix(text, `"`) {
		return s.quotedCell(text)
	}
	end := 0
	for end < len(text) && !isLineEnd(text[end]) && (text[end] != s.delimiter[0] || !strings.HasPrefix(text[end:], s.delimiter)) {
		end++
	}
	s.at += end
	if end > 0 && mayBeBlank(text[end-1]) {
		return Cell{Text: strings.TrimRight(text[:end], s.blanks)}, nil
	}
	return Cell{Text: text[:end]}, nil
}

// quotedCell reads the value that begins with the quotation mark at the scanner's position.
func (s *Scanner) quotedCell(text string) (Cell, error) {
	end := 1
	for {
		n := strings.IndexByte(text[end:], '"')
		if n < 0 {
			return Cell{}, &Error{s.line, "a quotation mark is not closed"}
		}
		if end += n + 1; !strings.HasPrefix(text[end:], `"`) {
			break
		}
		end++
	}
	value, rest, line := text[1:end-1], strings.TrimLeft(text[end:], s.blanks), s.line
	s.at, s.line = len(s.text)-len(rest), line+strings.Count(value, "\n")
	if rest != "" && !isLineEnd(rest[0]) && !strings.HasPrefix(rest, s.delimiter) {
		return Cell{}, &Error{line, fmt.Sprintf("unexpected text after the closing quotation mark of %.40q; double each quotation mark inside a value", value)}
	}
	return Cell{strings.ReplaceAll(value, `""`, `"`), true}, nil
}

// CutSepLine removes a first line such as sep=; with which Excel is told the delimiter. It returns
// the rest of the text, the number of its first line, and the delimiter or 0.
func CutSepLine(text string) (rest string, line int, delimiter rune) {
	first, rest, _ := strings.Cut(text, "\n")
	first = strings.Trim(first, "\" \r")
	if len(first) > 4 && strings.EqualFold(first[:4], "sep=") {
		if d, size := utf8.DecodeRuneInString(first[4:]); d != '"' && d != utf8.RuneError && strings.Trim(first[4+size:], Delimiters) == "" {
			return rest, 2, d
		}
	}
	return text, 1, 0
}

// Delimiters are the usual delimiters.
const Delimiters = ",;\t|"
