package definition

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Bucket is the name of the built-in variable that has a number of seconds which suits the time range.
const Bucket = "bucket"

// Values has the values of variables by name. Each is a string, a float64, a bool, or nil for All.
type Values map[string]any

// CheckValue returns a decoded JSON or YAML value as the value of a variable.
func CheckValue(value any) (any, error) {
	switch v := value.(type) {
	case string:
		if len(v) > MaxValue || !utf8.ValidString(v) {
			return nil, fmt.Errorf("a value must be UTF-8 text of at most %d bytes", MaxValue)
		}
		return v, nil
	case bool:
		return v, nil
	case int:
		return CheckValue(float64(v))
	case float64:
		if math.Abs(v) < 1<<53 { // beyond that, JSON clients round whole numbers
			return v, nil
		}
	}
	return nil, errors.New("a value must be a string, true, false, or a number of at most 15 digits")
}

// Choose returns what a value stands for. A link can carry only text, so the string "3" stands for the
// number 3 if it is no choice itself, and if there are numbers among the choices.
func Choose(value any, choices []any) any {
	typed, ok := Retyped(value)
	if ok && !slices.Contains(choices, value) && slices.ContainsFunc(choices, func(c any) bool { return reflect.TypeOf(c) == reflect.TypeOf(typed) }) {
		return typed
	}
	return value
}

// Retyped returns the number or the bool that a string spells, and false for any other value.
func Retyped(value any) (any, bool) {
	text, _ := value.(string)
	if text == "true" || text == "false" {
		return text == "true", true
	}
	number, err := strconv.ParseFloat(text, 64)
	return number, err == nil && math.Abs(number) < 1<<53
}

func sqlVariable(value any) syntax.Variable {
	switch v := value.(type) {
	case string:
		return syntax.Variable{Value: windows.StringOf(v)}
	case bool:
		return syntax.Variable{Value: windows.BitOf(v)}
	case float64:
		if v == math.Trunc(v) {
			return syntax.Variable{Value: windows.BigintOf(int64(v))}
		}
		return syntax.Variable{Value: windows.FloatOf(v)}
	}
	return syntax.Variable{All: true}
}

func deviceVariable(value any) query.Variable {
	switch v := value.(type) {
	case string:
		return query.Variable{Value: query.OfString(v)}
	case bool:
		return query.Variable{Value: query.OfBool(v)}
	case float64:
		return query.Variable{Value: query.OfNumber(v)}
	}
	return query.Variable{All: true}
}
