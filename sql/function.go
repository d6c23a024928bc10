package sql

import (
	"fmt"
	"math"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// function is a scalar function. Unless it takes NULLs itself, a NULL
// argument makes the result NULL without a call.
type function struct {
	name     string // in the spelling of the documents
	min, max int    // number of arguments; max < 0: any
	nulls    bool
	numeric  bool // all arguments are numbers, so that numbers in quotes are cast
	eval     func(e *Env, expr fmt.Stringer, args []windows.Value) windows.Value
}

func scalarFunctions() [7][]function {
	return [...][]function{mathFunctions, textFunctions, timeFunctions, valueFunctions, geoFunctions, everydayFunctions, operatorFunctions}
}

// functionOf finds a function by its name in any case. Functions that need
// more than values of their arguments (a date part, a pattern known in
// advance, lazy branches) are compiled by compiler.special.
func functionOf(name string) *function {
	for _, list := range scalarFunctions() {
		for i := range list {
			if strings.EqualFold(list[i].name, name) {
				return &list[i]
			}
		}
	}
	return nil
}

// unquoted returns the number that a text is, and any other value unchanged.
func (e *Env) unquoted(v windows.Value) windows.Value {
	if v.Kind() == windows.String && e.read(&v) {
		if n, ok := parseNumber(v.Str()); ok {
			return n
		}
	}
	return v
}

// number reads a numeric argument.
func (e *Env) number(expr fmt.Stringer, v *windows.Value) (float64, bool) {
	if isNumber(v) {
		return asFloat(v), true
	}
	e.fail(expr, *v, "expected a number, but the value has the type "+v.Kind().String())
	return 0, false
}

// whole reads an argument that counts; fractions are cut off.
func (e *Env) whole(expr fmt.Stringer, v *windows.Value) (int64, bool) {
	switch v := e.unquoted(*v); v.Kind() {
	case windows.Bigint:
		return v.Bigint(), true
	case windows.Float:
		if f := math.Trunc(v.Float()); f >= -1<<63 && f < 1<<63 {
			return int64(f), true
		}
	}
	e.fail(expr, *v, "expected an integer, but the value has the type "+v.Kind().String())
	return 0, false
}

// text reads a string argument; scalars of other kinds are cast.
func (e *Env) text(expr fmt.Stringer, v *windows.Value) (string, bool) {
	switch v.Kind() {
	case windows.String:
		return v.Str(), true
	case windows.Record, windows.Array:
		e.fail(expr, *v, "expected a string, but the value has the type "+v.Kind().String())
		return "", false
	}
	return string(jsontext.AppendText(nil, v)), true
}

// datetime reads a datetime argument, or a string that is one.
func (e *Env) datetime(expr fmt.Stringer, v *windows.Value) (windows.Tick, bool) {
	switch v.Kind() {
	case windows.Datetime:
		return v.Datetime(), true
	case windows.String:
		if !e.read(v) {
			return 0, false
		}
		if t, ok := parseDatetime(v.Str()); ok {
			return t, true
		}
		e.fail(expr, *v, "the string is not a datetime in ISO 8601 format")
	default:
		e.fail(expr, *v, "expected a datetime, but the value has the type "+v.Kind().String())
	}
	return 0, false
}
