package suggest

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/windows"
)

// maxPlaceholders limits the different texts, such as "unavailable", that a number or a boolean may have.
const maxPlaceholders = 4

var (
	placeholder = regexp.MustCompile(`(?i)^\s*(|-+|unavailable|unknown|undefined|none|null|nil|nan|-?inf|n/?a|err|error)\s*$`)
	// The digits of a version or an ID are text: 1.10 is not 1.1, and 007 is not 7.
	textName    = regexp.MustCompile(`(?i:firmware|version|serial|imei|iccid|imsi|eui|^(fw|id|sn|mac)$|_id$)|[a-z](Id|ID)$`)
	leadingZero = regexp.MustCompile(`^0[0-9]+$`)
)

// column sums up the values of a member in all forms that have it.
type column struct {
	leaf
	prefix string
	forms  []*form
	// topics has the first MQTT topic on which each device sent a number.
	topics map[string]string

	numbers, booleans, points, texts, others int
	words                                    []string // the first different texts
	digits                                   bool     // some number is a text of digits
	large                                    bool     // some whole number does not fit a float
	fraction, notBit                         bool     // some number is not whole; is not 0 or 1
	largest                                  float64  // absolute value
}

func (c *column) add(v windows.Value) {
	n, isNumber := numberOf(v)
	switch isString := v.Kind() == windows.String; {
	case v.IsNull():
	case isNumber:
		c.numbers++
		c.digits = c.digits || isString && (textName.MatchString(c.name()) || leadingZero.MatchString(v.Str()))
		c.large = c.large || math.Abs(n) > 1<<53
		c.fraction = c.fraction || !fits(definition.Integer, v)
		c.notBit, c.largest = c.notBit || n != 0 && n != 1, max(c.largest, math.Abs(n))
	case fits(definition.Boolean, v):
		c.booleans++
	case isString:
		if c.texts++; len(c.words) <= maxPlaceholders && !slices.Contains(c.words, v.Str()) {
			c.words = append(c.words, v.Str())
		}
	case v.Kind() == windows.Record && isGeoJSON(v):
		c.points++
	default:
		c.others++
	}
}

// changesTopic reports whether a device has sent the column's numbers on another topic before.
func (c *column) changesTopic(m *message) bool {
	first, ok := c.topics[m.Device]
	if !ok {
		c.topics[m.Device] = m.Properties["topic"]
	}
	return ok && first != m.Properties["topic"]
}

// kind returns the kind of field that fits the values, or "" with the reason for a note.
func (c *column) kind() (_ definition.Kind, reason string) {
	typed := c.numbers + c.booleans + c.points
	known := !slices.ContainsFunc(c.words, func(w string) bool { return !placeholder.MatchString(w) })
	// Rare words among numbers stand for a missing value. Beside on and off, a word is rather a third state.
	missing := len(c.words) <= maxPlaceholders && (known || c.booleans == 0 && c.numbers > 2*c.texts) &&
		!slices.ContainsFunc(c.words, func(w string) bool { return w != "" && !draft.Usable(w) })
	switch {
	case c.others > 0 || c.points > 0 && (c.points < typed || !missing):
		return "", "arrays and other values that no kind of field fits stay in the message"
	case typed == 0 && known:
		return "", "left out, because the recent messages have no value for them"
	case !missing || c.digits || c.booleans > 0 && c.notBit:
		return definition.Text, ""
	case c.points > 0:
		return definition.Point, ""
	case c.booleans > 0:
		return definition.Boolean, ""
	case c.large && !c.fraction:
		return definition.Integer, ""
	}
	return definition.Number, "" // whole numbers in a few messages do not rule out a fraction in the next
}

// source returns the expression that reads the column as a kind.
func (c *column) source(kind definition.Kind) string {
	expression := c.expression()
	if kind != definition.Text {
		for _, word := range slices.Sorted(slices.Values(c.words)) {
			expression = "NULLIF(" + expression + ", " + draft.Quote(word) + ")"
		}
	}
	return expression
}

// fieldName returns the name for a field at a path in the column's events.
func (c *column) fieldName(path ...string) string {
	if pairDetail.MatchString(c.measuredIn) {
		path = append(alphanumeric.FindAllString(c.measurement, -1), path...)
	} else if c.measurement != "" {
		path = append([]string{c.measurement}, path[1:]...)
	}
	if c.prefix != "" {
		path = append([]string{c.prefix}, path...)
	}
	name := strings.Join(path, "_")
	if c.forms[0].settings.Pairs != nil { // a name such as Line1.Oven.Heat would need brackets in every query
		name = strings.ReplaceAll(name, ".", "_")
	}
	return name
}

// isCoordinate reports whether the column has one of some names, and only numbers up to a limit.
func (c *column) isCoordinate(limit float64, names ...string) bool {
	kind, _ := c.kind()
	return kind == definition.Number && c.largest <= limit && slices.Contains(names, strings.ToLower(c.name()))
}

func (c *column) parent() []string { return slices.Clip(c.path[:len(c.path)-1]) }
