package recompute

import (
	"bytes"
	"math"
	"strconv"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// rounding is the relative difference that another order of additions can cause. It is small enough that
// a watt-hour still changes a total of many gigawatt-hours.
const rounding = 1e-12

// equalBodies reports whether the JSON of two rows differs at most by the rounding of floats. The same code has
// written both rows, so all other text must be equal byte for byte.
func equalBodies(a, b []byte) bool {
	for len(a) > 0 && len(b) > 0 {
		x, y := firstToken(a), firstToken(b)
		if !bytes.Equal(x, y) && !closeFloats(x, y) {
			return false
		}
		a, b = a[len(x):], b[len(y):]
	}
	return len(a) == len(b)
}

// firstToken returns the string or number with which some JSON begins, or else its first byte.
func firstToken(json []byte) []byte {
	if json[0] != '"' {
		return json[:max(len(json)-len(bytes.TrimLeft(json, "0123456789+-.eE")), 1)]
	}
	for i := 1; i < len(json); i++ {
		switch json[i] {
		case '\\':
			i++
		case '"':
			return json[:i+1]
		}
	}
	return json
}

func closeFloats(a, b []byte) bool {
	x, errX := strconv.ParseFloat(string(a), 64)
	y, errY := strconv.ParseFloat(string(b), 64)
	if errX != nil || errY != nil {
		return false
	}

	integers := !bytes.ContainsAny(a, ".eE") && !bytes.ContainsAny(b, ".eE")
	return !integers && math.Abs(x-y) <= rounding*max(math.Abs(x), math.Abs(y))
}

// appendWithdrawn appends a row in which all but the plain members are NULL.
func appendWithdrawn(dst, body []byte, plain rowid.Members) []byte {
	var members jsontext.MemberReader
	position := 0
	dst = append(dst, '{')
	// Only another producer can have written a malformed row. Such a row loses its remaining members.
	_ = members.Read(body, func(name, value, _ []byte) {
		if position > 0 {
			dst = append(dst, ',')
		}
		if !plain.Has(position) {
			value = []byte("null")
		}
		dst = append(append(jsontext.AppendValue(dst, new(windows.StringOf(string(name)))), ':'), value...)
		position++
	})
	return append(dst, '}')
}

// timeIn returns the time that a member of a row has.
func timeIn(body []byte, member string) (t windows.Tick, found bool) {
	var members jsontext.MemberReader
	err := members.Read(body, func(name, _, text []byte) {
		if string(name) == member {
			t, found = windows.ParseTime(string(text))
		}
	})
	return t, found && err == nil
}
