package corrections

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"strconv"
)

// successors returns the corrections for the fields that a reread has made of a corrected member. Without them,
// renaming a field or giving the device a type would bring the wrong value back.
//
// A successor is a field that the reading did not have when it was corrected, and whose value is the wrong value
// times a power of ten. The right value is scaled likewise. If the corrected member is gone and only one field is new,
// that field is a successor with any value. But its unit is then unknown, so it is voided.
func (c *Correction) successors(sent *reading, f Field) (all []Field) {
	if c.Others == nil {
		return nil
	}

	wrong := sent.get(f.Name)
	isGone := wrong == nil
	if isGone {
		wrong = f.Was
	}

	added := slices.DeleteFunc(sent.fields(), func(m member) bool { return slices.Contains(c.Others, m.name) })
	for _, m := range added {
		isOnlyNew := isGone && len(added) == 1
		power, isScaled := powerOfTen(wrong, m.value)

		switch {
		case isScaled:
			all = append(all, Field{Name: m.name, Value: scaled(f.Value, power, m.value)})
		case isZero(wrong) && isZero(m.value): // zero has no scale
			all = append(all, Field{Name: m.name})
		case bytes.Equal(wrong, m.value):
			all = append(all, Field{Name: m.name, Value: f.Value})
		case isOnlyNew:
			all = append(all, Field{Name: m.name})
		}
	}
	return all
}

// powerOfTen returns the power of ten that makes one number of another.
func powerOfTen(from, to json.RawMessage) (power int, ok bool) {
	a, _ := numberOf(from)
	b, _ := numberOf(to)
	if a*b <= 0 {
		return 0, false
	}

	exact := math.Log10(b / a)
	return int(math.Round(exact)), math.Abs(exact-math.Round(exact)) < 1e-12
}

// scaled returns a number times a power of ten, in the form of another number. It returns nil for any other value.
func scaled(value json.RawMessage, power int, like json.RawMessage) json.RawMessage {
	n, ok := numberOf(value)
	product, err := strconv.ParseFloat(strconv.FormatFloat(n, 'f', -1, 64)+"e"+strconv.Itoa(power), 64)
	if !ok || err != nil {
		return nil
	}

	text := strconv.AppendFloat(nil, product, 'f', -1, 64)
	if bytes.ContainsAny(like, ".eE") && !bytes.ContainsRune(text, '.') { // SQL must read it as a float too
		text = append(text, ".0"...)
	}
	return text
}

// numberOf also reads a number in a string, as drivers do.
func numberOf(value json.RawMessage) (float64, bool) {
	n, err := strconv.ParseFloat(string(bytes.Trim(value, `"`)), 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, false
	}
	return n, true
}

func isZero(value json.RawMessage) bool {
	n, ok := numberOf(value)
	return ok && n == 0
}

// sameValue compares numbers by their values, and all else by its text.
func sameValue(a, b json.RawMessage) bool {
	x, isNumber := numberOf(a)
	y, isOtherNumber := numberOf(b)
	if isNumber && isOtherNumber {
		return x == y
	}
	return bytes.Equal(a, b)
}
