package sql

import (
	"cmp"

	"github.com/gemello/gemello/windows"
)

// order orders two values with the implicit casts of the dialect (semantics
// 6.3): a string meets a number, a datetime or a bit as what it can be read
// as, a bit meets a number as 0 or 1. False means that the comparison is
// NULL: an operand is NULL, or the cast failed.
func (e *Env) order(a, b *windows.Value) (int, bool) {
	ka, kb := a.Kind(), b.Kind()
	if ka == windows.Float && kb == windows.Float {
		if x, y := a.Float(), b.Float(); x < y {
			return -1, true
		} else if x > y {
			return 1, true
		}
	}
	if ka == kb || isNumber(a) && isNumber(b) {
		return windows.Compare(a, b)
	}
	if ka == windows.Null || kb == windows.Null {
		return 0, false
	}
	if kb == windows.String && ka != windows.String {
		c, ok := e.compareText(b.Str(), a)
		return -c, ok
	}
	if ka == windows.String {
		return e.compareText(a.Str(), b)
	}
	if ka == windows.Bit && isNumber(b) {
		x := windows.BigintOf(bitNumber(a))
		return windows.Compare(&x, b)
	}
	if kb == windows.Bit && isNumber(a) {
		y := windows.BigintOf(bitNumber(b))
		return windows.Compare(a, &y)
	}
	return 0, false
}

// compare is order within a query, where two texts that are both times are compared
// as times, whatever their offsets and decimals. asText turns that off.
func (e *Env) compare(a, b *windows.Value, asText bool) (int, bool) {
	switch ta, tb := a.Kind() == windows.String, b.Kind() == windows.String; {
	case ta && tb:
		if !asText && mayBeTime(a.Str()) && mayBeTime(b.Str()) {
			if !e.spend(len(a.Str()) + len(b.Str())) {
				return 0, false
			}
			x, ok := windows.RecognizeTime(a.Str())
			if y, both := windows.RecognizeTime(b.Str()); ok && both {
				return cmp.Compare(x, y), true
			}
		}
		if n := min(len(a.Str()), len(b.Str())); n > shortText && !e.spend(n/8) {
			return 0, false
		}
	case ta || tb:
		if n := len(a.Str()) + len(b.Str()); n > shortText && !e.spend(n*textWork) {
			return 0, false
		}
	}
	return e.order(a, b)
}

// shortText is the length up to which comparing a text costs no more than any other operator.
const shortText = 64

// mayBeTime rules out most texts that are no time.
func mayBeTime(s string) bool {
	return len(s) >= 10 && (s[4] == '-' && s[7] == '-' || '0' <= s[7] && s[7] <= '9' && (s[8] == 'T' || s[8] == 't' || s[8] == ' '))
}

// compareText compares a string with a value of another kind.
func (e *Env) compareText(s string, b *windows.Value) (int, bool) {
	var x windows.Value
	var ok bool
	switch b.Kind() {
	case windows.Bigint, windows.Float:
		x, ok = parseNumber(s)
	case windows.Datetime, windows.Bit:
		x, ok = e.cast(windows.StringOf(s), b.Kind())
	}
	if !ok {
		return 0, false
	}
	return windows.Compare(&x, b)
}

// comparison is the code of a comparison operator: a set of outcomes.
type comparison uint8

const (
	whenLess comparison = 1 << iota
	whenEqual
	whenGreater
)

func comparisonOf(op string) comparison {
	switch op {
	case "=":
		return whenEqual
	case "<>":
		return whenLess | whenGreater
	case "<":
		return whenLess
	case "<=":
		return whenLess | whenEqual
	case ">":
		return whenGreater
	case ">=":
		return whenGreater | whenEqual
	}
	return 0
}

// of is the truth value of a comparison whose operands have an order, or have none.
func (c comparison) of(order int, ok bool) tri {
	if !ok {
		return unknown
	}
	return triOf(c&(1<<(order+1)) != 0)
}

// tri is a value of three-valued logic (semantics 6.4).
type tri uint8

const (
	unknown tri = iota
	isFalse
	isTrue
)

func triOf(b bool) tri {
	if b {
		return isTrue
	}
	return isFalse
}

func (t tri) not() tri {
	switch t {
	case isFalse:
		return isTrue
	case isTrue:
		return isFalse
	}
	return unknown
}

// value gives the condition as a bit, unknown as NULL.
func (t tri) value() windows.Value {
	if t == unknown {
		return windows.Value{}
	}
	return windows.BitOf(t == isTrue)
}

// truth reads a value as a condition: bits, and numbers, which are true unless
// they are 0. All else is unknown.
func truth(v *windows.Value) tri {
	switch v.Kind() {
	case windows.Bit:
		return triOf(v.Bit())
	case windows.Bigint:
		return triOf(v.Bigint() != 0)
	case windows.Float:
		return triOf(v.Float() != 0)
	}
	return unknown
}
