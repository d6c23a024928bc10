package recordfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/pipeline"
)

var (
	// likeAmount matches what people write into a column of numbers: a placeholder, the error of a
	// formula, or a number with a unit or a sign. Such a cell is no reason to take the numbers for IDs.
	likeAmount = regexp.MustCompile(`(?i)^([^\pL\d]+|#.*[!?]|none|null|nil|n[./]?a\.?|tbd|unknown|unlimited|[+-]?inf(inity)?|[<>~=+\p{Sc}]+ ?[\d.,]+|-?[\d.,]+[ %°\x{a0}\p{Sc}]\D*)$`)
	// likeVersionName matches the names of columns that hold versions.
	likeVersionName = regexp.MustCompile(`(?i)firmware|revision|release|(^|[^n])version|(^|[^a-z])(fw|sw|ver|rev)($|[^a-z])`)
	// surelyVersionName leaves out the names that a measurement may have, such as release_pressure.
	surelyVersionName = regexp.MustCompile(`(?i)(firmware|revision|(^|[^n])version|(^|[^a-z])fw)$`)
	pointGroups       = regexp.MustCompile(`^-?[1-9]\d{0,2}(\.\d{3}){2,}$`)
	// likeHexID matches a number that may also be a hexadecimal ID, such as 12e3. likePower matches the
	// spellings that are usual for a number, such as 1e6.
	likeHexID = regexp.MustCompile(`^\d+e\d+$`)
	likePower = regexp.MustCompile(`^[1-9]e[1-9]\d?$`)
)

// referenceColumn decides the type of a column of reference data. A join compares its keys without a
// cast, so a column of mixed types loses rows silently. The records of a test, in contrast, keep a type
// for each cell, because they stand for payloads.
//
// The first rule that applies decides:
//
//  1. A declared type holds.
//  2. A column without any unquoted number is text.
//  3. Whole numbers beside other IDs, such as 4711 and fan-2 or 12e3, are text.
//  4. Versions that a number would change, such as 1.10 beside 1.1, are text.
//  5. Otherwise all cells that can be read as numbers are numbers, also the quoted cells.
//
// Wherever a rule has to guess, the column gets a warning instead of an error, so that every file that
// an earlier release has accepted still loads.
type referenceColumn struct {
	name     string
	declared pipeline.ColumnType

	unquoted     bool    // there is an unquoted number
	measures     bool    // there is a number with a sign or a fraction
	point, comma bool    // there is a number in which that character must be decimal
	word         example // neither a number nor like an amount
	ids          bool    // a word has a digit
	hexID        example // such as 12e3
	power        example // such as 1e6
	padded       example // such as 1.10
	noVersions   bool    // there is a number that no version looks like, such as -0.5
	zeroFirst    bool    // there is a fraction such as 0.05, which few versions have
	zeroLast     bool    // there is a fraction that a number would shorten, such as 2.0
	fractions    map[string]bool

	text     bool
	decimal  byte // the separator that the file uses, or 0 if that is not known
	borrowed bool // only other columns show the separator
	guesses  bool // a comma of unknown meaning separates thousands, because commas also separate the cells

	warning  example // its text is the complete sentence
	doubtful int     // cells with a warning
}

// maxFractions bounds the distinct fractions that a column remembers. Versions are far fewer.
const maxFractions = 1000

func (c *referenceColumn) observe(v csvrows.Cell, line int) {
	s := strings.TrimSpace(v.Text)
	if s == "" || slices.Contains(noValue, s) {
		return
	}
	number, separator := readNumber(s, '.')
	if number == "" || tooLong(number) && !strings.Contains(number, ".") {
		if !c.ids && !likeAmount.MatchString(s) && !formatted.MatchString(s) {
			c.word.note(s, line)
			c.ids = strings.ContainsAny(s, "0123456789")
		}
		return
	}
	c.unquoted, c.measures = c.unquoted || !v.Quoted, c.measures || strings.ContainsAny(s, "-.,")
	c.point, c.comma = c.point || separator == '.', c.comma || separator == ','
	if strings.Contains(s, "e") {
		if likePower.MatchString(s) {
			c.power.note(s, line)
		} else if likeHexID.MatchString(s) {
			c.hexID.note(s, line)
		}
	}
	whole, fraction, _ := strings.Cut(s, ".")
	c.noVersions = c.noVersions || whole == "" || strings.ContainsAny(s, "-,eE") || len(c.fractions) == maxFractions
	if fraction == "" || c.noVersions {
		return
	}
	c.zeroFirst = c.zeroFirst || len(fraction) > 1 && fraction[0] == '0'
	c.zeroLast = c.zeroLast || strings.HasSuffix(fraction, "0")
	if c.fractions == nil {
		c.fractions = map[string]bool{}
	}
	if c.fractions[s] = true; len(fraction) > 1 && strings.HasSuffix(fraction, "0") {
		c.padded.note(s, line)
	}
}

// unclearSeparator stands for the separator of 1,234 or 1.234.
const unclearSeparator = '?'

// readNumber returns a cell as a JSON number, or "". It also returns the decimal separator that the
// spelling proves, or unclearSeparator if the result depends on the given decimal separator.
func readNumber(s string, decimal byte) (number string, separator byte) {
	switch last := strings.LastIndexAny(s, ".,"); {
	case last < 0 && IsNumber(s):
		return s, 0
	case last < 0:
		return "", 0
	case len(s)-last == 4 && likeThousands.MatchString(s):
		separator = unclearSeparator
	case IsNumber(s):
		return s, '.'
	case (last == 0 || s[:last] == "-") && IsNumber("0"+s[last:]): // such as .097
		return s[:last] + "0" + s[last:], '.'
	case withComma.MatchString(s), grouped.MatchString(s) && strings.Contains(s, "."):
		decimal, separator = s[last], s[last]
	case grouped.MatchString(s):
		decimal, separator = '.', '.'
	case decimal == ',' && pointGroups.MatchString(s):
	default:
		return "", 0
	}
	if decimal == ',' {
		return strings.Replace(strings.ReplaceAll(s, ".", ""), ",", ".", 1), separator
	}
	return strings.ReplaceAll(s, ",", ""), separator
}

// referenceColumns returns the columns of a table of reference data with their types settled.
func (t *table) referenceColumns() ([]referenceColumn, error) {
	columns := make([]referenceColumn, len(t.columns))
	err := t.eachRow(func(r *csvrows.Row) error {
		for i := range columns {
			if !t.columns[i].text {
				columns[i].observe(r.Cells[i], r.Line)
			}
		}
		return nil
	})
	var point, comma bool
	for i := range columns {
		c := &columns[i]
		c.name, c.declared, c.guesses = strings.TrimSpace(t.header.Cells[i].Text), t.columns[i].declared, t.delimiter == ','
		if c.text = t.columns[i].text || c.declared == "" && c.isText(); !c.text {
			point, comma = point || c.point, comma || c.comma
		}
	}
	for i := range columns {
		c := &columns[i]
		if !c.point && !c.comma {
			c.point, c.comma, c.borrowed = point, comma, point != comma
		}
		if c.point && !c.comma {
			c.decimal = '.'
		} else if c.comma && !c.point {
			c.decimal = ','
		}
	}
	return columns, err
}

// isText applies the rules 2 to 4.
func (c *referenceColumn) isText() bool {
	switch {
	case !c.unquoted:
		return true
	case c.word.line > 0 && !c.measures:
		if !c.ids || c.word.text[0] <= '9' || strings.Contains(c.word.text, " ") { // it may be a remark, or a number with a unit
			c.warn(c.word, "is not a number, so the whole column is read as text")
		}
		return true
	case c.hexID.line > 0 && !c.measures:
		c.warn(c.hexID, "looks like an ID, so the whole column is read as text")
		return true
	case c.power.line > 0 && !c.measures:
		c.warn(c.power, "may be an ID, but is read as a number")
		return false
	case c.word.line > 0 && likeVersionName.MatchString(c.name):
		return true
	case c.zeroLast && !c.noVersions && surelyVersionName.MatchString(c.name):
		return true
	case c.padded.line == 0 || c.noVersions:
		return false
	case !c.zeroFirst && likeVersionName.MatchString(c.name):
		return true
	}
	twice := false
	for s := range c.fractions {
		twice = twice || c.fractions[s+"0"] || c.fractions[s+"00"]
	}
	if twice {
		c.warn(c.padded, "looks like a version, so the whole column is read as text")
	}
	return twice
}

// warn notes a doubt about a cell. Only the first doubt of a column is spelled out.
func (c *referenceColumn) warn(cell example, doubt string) {
	if c.doubtful++; c.doubtful == 1 {
		c.warning.note(fmt.Sprintf("%.40q in the column %.60q %s", cell.text, c.name, doubt), cell.line)
	}
}

// appendValue writes a cell as JSON. A cell that is no number stays text, which the builder of the rows
// refuses if the column is declared as a number.
func (c *referenceColumn) appendValue(dst []byte, v csvrows.Cell, line int) []byte {
	s := strings.TrimSpace(v.Text)
	switch {
	case v.Empty(), !c.text && (s == "" || slices.Contains(noValue, s)):
		return append(dst, "null"...)
	case c.text:
		// A comma needs its quotation marks, so they don't say that the cell is meant as text.
		if c.guesses && c.measures && c.word.line == 0 && strings.Contains(s, ",") {
			c.warn(example{s, line}, "is read as text, because all cells of the column are in quotation marks")
		}
		return append(dst, Quote(v.Text)...)
	}
	number, separator := readNumber(s, c.decimal)
	if digits := strings.TrimPrefix(s, "+"); number == "" && c.declared != "" && digits != "" && strings.Trim(digits, "0123456789") == "" {
		number = strings.TrimLeft(digits[:len(digits)-1], "0") + digits[len(digits)-1:]
	}
	switch hasComma := strings.Contains(s, ","); {
	case number == "":
		c.warn(example{s, line}, "is not a number like the other cells, and stays text")
	case separator != unclearSeparator:
	case c.decimal == ',' && !hasComma && !v.Quoted && c.declared == "":
		number = s
		c.warn(example{s, line}, "may have a thousands separator, but is read with a decimal point")
	case c.decimal != 0 && (!c.borrowed || !v.Quoted), !hasComma && !v.Quoted:
	case c.guesses, c.borrowed:
		c.warn(example{s, line}, "may have a thousands separator or a decimal separator, and is read as "+number)
	default:
		number = ""
		c.warn(example{s, line}, "may have a thousands separator or a decimal separator")
	}
	if number == "" {
		return append(dst, Quote(v.Text)...)
	}
	return append(dst, number...)
}

// warningsOf returns a warning for each of the first columns that have doubtful cells.
func warningsOf(columns []referenceColumn) (list []csvrows.Error) {
	const maxWarnings = 20
	for i := range columns {
		if c := &columns[i]; c.doubtful > 0 && len(list) < maxWarnings {
			text := c.warning.text
			if c.doubtful > 1 {
				text += " (the column has " + plural.Count(c.doubtful-1, "more doubtful cell") + ")"
			}
			list = append(list, csvrows.Error{Line: c.warning.line, Cause: text})
		}
	}
	return list
}
