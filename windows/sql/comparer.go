package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// A comparer compares the operands of one condition, and reports the values whose types decide the
// outcome in a way that the user may not expect.
type comparer struct {
	text   func() string
	asText bool // the query casts an operand to text
	// ranks is set for <, <=, >, >= and BETWEEN. With numeric, they read two texts as numbers if they can.
	ranks, numeric bool
	// seeksWord is set for a test such as t = 'unavailable', which is not meant to match numbers.
	seeksWord bool
	// constant says which operands are constants, which are never the value to blame.
	constant [2]bool
}

// ranker returns the comparer of a condition that asks for the order of two values.
func (c *compiler) ranker(x expr, asText bool, a, b code) *comparer {
	return &comparer{text: lazyText(x), asText: asText, ranks: !asText, numeric: c.numericTexts, constant: [2]bool{a.constant(), b.constant()}}
}

// matcher returns the comparer of a condition that asks whether a equals one of some values, or with
// not, whether it equals none.
func (c *compiler) matcher(x expr, asText, not bool, a code, others ...code) *comparer {
	isWord := func(operand code) bool {
		if !operand.constant() {
			return false
		}
		v := operand.value()
		return v.Kind() == windows.String && !mayBeTime(v.Str())
	}
	return &comparer{
		text: lazyText(x), asText: asText, constant: [2]bool{a.constant(), len(others) > 0 && others[0].constant()},
		seeksWord: not == c.negated && (isWord(a) || slices.ContainsFunc(others, isWord)),
	}
}

// compare is [Env.compare] with remarks.
func (k *comparer) compare(e *Env, a, b *windows.Value) (int, bool) {
	if isNumber(a) && isNumber(b) {
		return windows.Compare(a, b)
	}
	order, ok := e.compare(a, b, k.asText)
	if !ok {
		k.mismatch(e, a, b)
	} else if k.ranks && a.Kind() == windows.String && b.Kind() == windows.String {
		order = k.rankTexts(e, a, b, order)
	}
	return order, ok
}

// rankTexts returns the order of two texts that may be numbers, given their order as texts.
func (k *comparer) rankTexts(e *Env, a, b *windows.Value, order int) int {
	if max(len(a.Str()), len(b.Str())) > shortText || mayBeTime(a.Str()) || mayBeTime(b.Str()) {
		return order
	}
	x, isX := parseNumber(a.Str())
	y, isY := parseNumber(b.Str())
	switch byValue, _ := windows.Compare(&x, &y); {
	case isX && isY && k.numeric:
		return byValue
	case isX && isY && byValue != order, isX != isY && k.numeric:
		k.report(e, remark.AsText, a, b, !isY)
	}
	return order
}

// mismatch reports two values that could not be compared, unless one of them is NULL.
func (k *comparer) mismatch(e *Env, a, b *windows.Value) {
	if a.IsNull() || b.IsNull() || len(e.Errors) > 0 || k.seeksWord && (isNumber(a) || isNumber(b)) {
		return
	}
	k.report(e, remark.Mismatch, a, b, isNumber(a) && b.Kind() != windows.Datetime)
}

// report reports the operand that is no constant. If neither is a constant, blameB decides.
func (k *comparer) report(e *Env, kind remark.Kind, a, b *windows.Value, blameB bool) {
	if k.constant[0] || blameB && !k.constant[1] {
		a = b
	}
	e.Remarks.Report(remark.Event{Kind: kind, Text: k.text(), Value: *a})
}
