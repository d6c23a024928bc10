package recordfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql/pipeline"
)

var (
	// likeCode matches identifiers that would lose characters as numbers, or that stand beside
	// such: 007, 12E3, 7F3A and 1.2.3.
	likeCode = regexp.MustCompile(`^(0\d+|\d+E\d+|\d+(\.\d+){2,}|[\dA-F]*(\d[A-DF]|[A-F]\d)[\dA-F]*)$`)
	// withComma matches a number with a decimal comma, and likeThousands a number in which the
	// comma or point may separate thousands.
	withComma     = regexp.MustCompile(`^-?(0|[1-9]\d*),\d+([eE][+-]?\d+)?$`)
	likeThousands = regexp.MustCompile(`^-?[1-9]\d{0,2}[.,]\d{3}$`)
	grouped       = regexp.MustCompile(`^-?[1-9]\d{0,2}((\.\d{3})+,\d+|(,\d{3})+\.\d+|(,\d{3}){2,})$`)
	// formatted matches a number as a spreadsheet displays it: (3.25), 3.25-, with a typographic
	// minus, with blanks or apostrophes between thousands, or with wide digits.
	formatted = regexp.MustCompile(`^(\(\d[\d.,]*\)|\d[\d.,]*-|[−–]\d[\d.,]*|-?\d{1,3}([ '’\x{a0}\x{202f}]\d{3})+([.,]\d+)?|[－-]?[０-９][０-９．]*)$`)
)

// noValue are the words that programs write for a missing number.
var noValue = []string{"NULL", "null", "NA", "N/A", "n/a", "#N/A", "NaN", "nan", "None", `\N`}

// example is the first value of a kind in a column. Line 0 says that there is none.
type example struct {
	text string
	line int
}

func (e *example) note(text string, line int) {
	if e.line == 0 {
		*e = example{text, line}
	}
}

// csvColumn decides the types of a column's values from all of them. Quoted values are text and
// have no say.
type csvColumn struct {
	member []byte // "name": of JSON; nil for a column without name and values

	numbers, words, codes bool
	comma                 example // a number whose comma must be decimal
	eitherComma           example // such as 1,234
	eitherPoint           example // such as 1.234
	grouped               example // such as 1.234,5
	formatted             example // such as (3.25)

	declared pipeline.ColumnType
	text     bool // no value is a number
}

// observe notes what kind a value is of.
func (c *csvColumn) observe(v csvrows.Cell, line int) {
	switch s := v.Text; {
	case v.Quoted || s == "" || slices.Contains(noValue, s):
	case IsNumber(s):
		c.numbers = true
		if point := strings.IndexByte(s, '.'); point < 0 {
			c.codes = c.codes || tooLong(s) || strings.Contains(s, "E") && likeCode.MatchString(s)
		} else if len(s)-point == 4 && c.eitherPoint.line == 0 && likeThousands.MatchString(s) {
			c.eitherPoint.note(s, line)
		}
	case formatted.MatchString(s):
		c.formatted.note(s, line)
	case !strings.Contains(s, ","):
		c.words, c.codes = true, c.codes || likeCode.MatchString(s)
	case likeThousands.MatchString(s):
		c.eitherComma.note(s, line)
	case withComma.MatchString(s):
		c.numbers = true
		c.comma.note(s, line)
	case grouped.MatchString(s):
		c.grouped.note(s, line)
	default:
		c.words = true
	}
}

// tooLong reports whether a number is an integer that no bigint holds.
func tooLong(number string) bool {
	if len(number) < 19 || strings.ContainsAny(number, "eE") {
		return false
	}
	_, err := strconv.ParseInt(number, 10, 64)
	return err != nil
}

// settleTypes decides which columns are text, and refuses numbers that can be read in two ways.
func (t *table) settleTypes(allText bool, types pipeline.ColumnTypes) error {
	commas := slices.ContainsFunc(t.columns, func(c csvColumn) bool { return c.comma.line > 0 })
	for i := range t.columns {
		c := &t.columns[i]
		if c.declared = types.Of(strings.TrimSpace(t.header.Cells[i].Text)); c.declared != "" {
			c.text = c.declared == pipeline.TextColumn
			continue
		}
		if c.text = allText || c.codes; c.text {
			continue
		}
		if f := c.formatted; f.line > 0 && c.numbers && !c.words {
			return errorInLine(f.line, "%q in column %d is a formatted number; write plain numbers such as -1234.5, or put text in quotation marks", f.text, i+1)
		}
		unclear := c.grouped
		switch {
		case unclear.line > 0:
		case commas:
			unclear = c.eitherPoint
		default:
			unclear = c.eitherComma
		}
		if unclear.line > 0 {
			return errorInLine(unclear.line, "%q in column %d may have a thousands separator; write numbers with a decimal point and without separators, or put text in quotation marks", unclear.text, i+1)
		}
	}
	return nil
}

// appendValue writes a value of the column as JSON.
func (c *csvColumn) appendValue(dst []byte, v csvrows.Cell) []byte {
	switch s := v.Text; {
	case v.Empty():
		return append(dst, "null"...)
	case v.Quoted || c.text:
	case IsNumber(s):
		return append(dst, s...)
	case strings.Contains(s, ",") && withComma.MatchString(s):
		return append(dst, strings.Replace(s, ",", ".", 1)...)
	case c.numbers && !c.words && slices.Contains(noValue, s):
		return append(dst, "null"...)
	}
	return append(dst, Quote(v.Text)...)
}
