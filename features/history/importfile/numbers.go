package importfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// numbers reads the numbers in the cells of a CSV file.
//
// Most cells show their decimal separator. One such as 1,234 does not, and takes it from the other cells
// of its column, then from the option, then from the other columns, and last from the delimiter. The
// column comes first, because a file with decimal commas can have a column of versions such as 1.2.
type numbers struct {
	fallback string
	chosen   bool // the user has chosen the fallback
	columns  map[string]*column
	// The cells that are numbers with each decimal separator. A leading zero makes a cell text, as in 007.
	withPoint, withComma *regexp.Regexp
	withUnit             *regexp.Regexp
}

type column struct {
	// The first cell that can only have a decimal point or comma, and the first that is no number, with their places.
	point, comma, text string
	numbers, texts     int
	hasUnit            bool // the first text is a number with a unit
}

func newNumbers(fallback string, chosen bool) *numbers {
	pattern := func(decimal, group string) *regexp.Regexp {
		whole := `(?:0|[1-9]\d*|[1-9]\d{0,2}(?:[` + group + `'\x{2019} \x{a0}\x{202f}]\d{3})+)`
		return regexp.MustCompile(`^[-+\x{2212}]?(?:` + whole + `(?:[` + decimal + `]\d+)?|[` + decimal + `]\d+)(?:[eE][-+]?\d{1,2})?$`)
	}
	return &numbers{
		fallback: fallback, chosen: chosen, columns: map[string]*column{}, withPoint: pattern(".", ","), withComma: pattern(",", "."),
		withUnit: regexp.MustCompile(`^-?\d[\d.,]*(?:\pZ?[%°]\pL?|\pZ[\pL\pS/²³]{1,5})$`),
	}
}

// spellings reports with which decimal separators a cell is a number.
func (n *numbers) spellings(cell string) (point, comma bool) {
	if isDigits(cell) {
		ok := cell[0] != '0' || len(cell) == 1
		return ok, ok
	}
	return n.withPoint.MatchString(cell), n.withComma.MatchString(cell)
}

func (n *numbers) survey(name, cell, place string) {
	c := n.columns[name]
	if c == nil {
		c = new(column)
		n.columns[name] = c
	}
	var example *string
	switch point, comma := n.spellings(cell); {
	case jsonscan.IsNonFinite(cell):
		return
	case !point && !comma:
		c.hasUnit = c.hasUnit || c.texts == 0 && n.withUnit.MatchString(cell)
		c.texts, example = c.texts+1, &c.text
	case !comma:
		c.numbers, example = c.numbers+1, &c.point
	case !point:
		c.numbers, example = c.numbers+1, &c.comma
	default:
		c.numbers++
		return
	}
	if *example == "" {
		*example = fmt.Sprintf("%.40q on %s", cell, place)
	}
}

// parse returns the JSON of a number, or "" if the cell is no number. The cells nan and inf are null.
func (n *numbers) parse(name, cell string) (string, error) {
	point, comma := n.spellings(cell)
	c := n.columns[name]
	switch {
	case jsonscan.IsNonFinite(cell) && (c.numbers > 0 || c.texts == 0): // among words, INF is a word too
		return "null", nil
	case !point && !comma:
		return "", nil
	case c.point != "" && c.comma != "":
		return "", fmt.Errorf("the column %.60q has both decimal points (%s) and decimal commas (%s); use one of them", name, c.point, c.comma)
	case point && comma && strings.ContainsAny(cell, ".,"):
		decimal := n.decimalOf(c, cell)
		if decimal == "" {
			return "", fmt.Errorf("the number %.40s in the column %.60q can have decimals or thousands; say which sign begins the decimals, with --decimal point or --decimal comma", cell, name)
		}
		point = decimal == Point
	}
	decimal := ','
	if point {
		decimal = '.'
	}
	number := make([]byte, 0, len(cell)+1)
	for i, r := range cell {
		switch {
		case r == decimal && (len(number) == 0 || number[len(number)-1] == '-'):
			number = append(number, "0."...)
		case r == decimal:
			number = append(number, '.')
		case r == '\u2212':
			number = append(number, '-')
		case r >= '0' && r <= '9', r == '-', r == 'e', r == 'E', r == '+' && i > 0:
			number = append(number, byte(r))
		}
	}
	if !json.Valid(number) {
		return "", fmt.Errorf("cannot read the number %.40q in the column %.60q", cell, name)
	}
	return string(number), nil
}

// decimalOf returns the decimal separator for a cell that does not show it, or "" if nothing tells.
func (n *numbers) decimalOf(c *column, cell string) string {
	shown := func(c *column) string {
		switch {
		case c.point != "" && c.comma == "":
			return Point
		case c.comma != "" && c.point == "":
			return Comma
		}
		return ""
	}
	if own := shown(c); own != "" || n.chosen {
		return cmp.Or(own, n.fallback)
	}
	var all column
	for _, other := range n.columns {
		all.point, all.comma = cmp.Or(all.point, other.point), cmp.Or(all.comma, other.comma)
	}
	// Between commas, 1.234 is plain CSV, but "1,234" was quoted by a spreadsheet of any country.
	if all.point == "" && all.comma == "" && !strings.Contains(cell, ",") {
		return n.fallback
	}
	return shown(&all)
}

// notes names the columns in which numbers may have become text, because an average ignores the text.
func (n *numbers) notes() (notes []string) {
	for _, name := range slices.Sorted(maps.Keys(n.columns)) {
		if c := n.columns[name]; c.hasUnit {
			notes = append(notes, fmt.Sprintf("the column %.60q has units, as in %s, so its values are text and not numbers", name, c.text))
		} else if c.numbers > 0 && c.texts > 0 {
			notes = append(notes, fmt.Sprintf("the column %.60q has numbers, but also text such as %s (%d in all)", name, c.text, c.texts))
		}
	}
	return notes
}
