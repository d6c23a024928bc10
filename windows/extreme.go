package windows

import (
	"math"
	"strings"
)

// keepExtreme replaces the value at a place of a wide row if v lies further
// in the direction of sign.
func (c *column) keepExtreme(w []uint64, place int, shift uint, sign int, v *Value, t *texts) {
	had := Kind(w[2] >> shift)
	if had == Float && v.kind == Float && (v.Float()-f64(w[place]))*float64(sign) <= 0 {
		return // the usual case
	}
	if had != Null {
		old := t.value(had, w[place])
		if !c.further(v, &old, sign) {
			return
		}
	}
	w[2] = w[2]&^(0xff<<shift) | uint64(v.kind)<<shift
	if v.kind == String {
		w[place] = t.put(had, w[place], v.Str())
		return
	}
	w[place] = v.num
}

// extremeRank orders kinds for MIN and MAX over a column of several, as key
// tuples do: bit, number, datetime, nvarchar.
func extremeRank(k Kind) int {
	switch k {
	case Bit:
		return 1
	case Bigint, Float:
		return 2
	case Datetime:
		return 3
	}
	return 4
}

// Tier returns the byte that precedes an inverted value in a descending sort key. Types
// then follow each other as they do in ascending order, so that a reading such as "unavailable" is
// never the highest. NULL stays last. Tiers are stored, so they must not be renumbered.
func Tier(k Kind) byte {
	return [...]byte{Bit: 1, Bigint: 1, Float: 1, Datetime: 2, String: 3, Record: 4, Array: 5, Null: 6}[k]
}

// IsTier reports whether the first byte of a descending sort key is a [Tier]. The releases up to 0.4 began such a key
// with the inverted tag of a tuple, which is far higher.
func IsTier(first byte) bool { return first <= Tier(Null) }

// further reports whether v lies beyond old in the direction of sign. Among
// numbers NaN lies beyond all others in both directions. Text that is a number
// or a time has the place of that value, unless the column orders text as text.
//
// The result must not depend on the order of the records. So two spellings of one value, such as
// "1.1" and "1.10", are ordered by their bytes, and the number 1.1 beats both in either direction.
func (c *column) further(v, old *Value, sign int) bool {
	text, oldText := v.Str(), old.Str()
	if !c.text && (v.kind == String || old.kind == String) {
		a, b := Ordering(v), Ordering(old)
		v, old = &a, &b
	}
	if rv, ro := extremeRank(v.kind), extremeRank(old.kind); rv != ro {
		if Tier(v.kind) != Tier(old.kind) {
			return rv < ro
		}
		return (rv-ro)*sign > 0
	}
	order, ok := Compare(v, old)
	if !ok {
		return v.isNaN() && !old.isNaN()
	}
	if order == 0 {
		if text == "" || oldText == "" {
			return oldText != ""
		}
		order = strings.Compare(text, oldText)
	}
	return order*sign > 0
}

// Outdoes reports whether v replaces old as the minimum, or as the maximum if highest is set.
// For asText, see [Aggregate.Text]. Neither value may be NULL, a record or an array.
func Outdoes(v, old *Value, highest, asText bool) bool {
	c := column{text: asText}
	if highest {
		return c.further(v, old, 1)
	}
	return c.further(v, old, -1)
}

// Ordering returns the number or the time that a text is, and any other value unchanged.
func Ordering(v *Value) Value {
	if v.kind == String {
		if t, ok := RecognizeTime(v.Str()); ok {
			return DatetimeOf(t)
		}
	}
	return numberOf(v)
}

// numberOf is the number that a text is, else the value as it is.
func numberOf(v *Value) Value {
	if v.kind == String {
		if n, ok := ParseNumber(v.Str()); ok {
			return n
		}
	}
	return *v
}

// mergeExtreme sets the value at place and returns its kind in the meta word.
func (c *column) mergeExtreme(d []uint64, dt *texts, a []uint64, at *texts, b []uint64, bt *texts, place int, shift uint, sign int) uint64 {
	ka, kb := Kind(a[2]>>shift), Kind(b[2]>>shift)
	if ka == Float && kb == Float { // the usual case; NaN and equal infinities take the long way
		if ahead := (f64(b[place]) - f64(a[place])) * float64(sign); !math.IsNaN(ahead) {
			if d[place] = a[place]; ahead > 0 {
				d[place] = b[place]
			}
			return uint64(Float) << shift
		}
	}
	v := Value{}
	switch {
	case kb == Null:
		if ka == Null {
			d[place] = 0
			return 0
		}
		v = at.value(ka, a[place])
	case ka == Null:
		v = bt.value(kb, b[place])
	default:
		v = at.value(ka, a[place])
		if w := bt.value(kb, b[place]); c.further(&w, &v, sign) {
			v = w
		}
	}
	d[place] = v.num
	if v.kind == String {
		d[place] = dt.share(v.Str())
	}
	return uint64(v.kind) << shift
}
