package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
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
func (c *compiler) ranker(x syntax.Expr, asText bool, a, b code) *comparer {
	return &comparer{text: lazyText(x), asText: asText, ranks: !asText, numeric: c.isExpression, constant: [2]bool{a.constant(), b.constant()}}
}

// matcher returns the comparer of a condition that asks whether a equals one of some values, or with
// not, whether it equals none.
func (c *compiler) matcher(x syntax.Expr, asText, not bool, a code, others ...code) *comparer {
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
		return k.rankTexts(e, a, b, order)
	}
	return order, ok
}

// rankTexts returns the order of two texts that may be numbers, given their order as texts.
//
// With numeric, a reading such as "unavailable" is neither above nor below "30", just as with the number
// 30. Text that begins with a digit keeps its order, because a version such as "1.2.3" is below "2.0".
func (k *comparer) rankTexts(e *Env, a, b *windows.Value, order int) (int, bool) {
	if mayBeTime(a.Str()) || mayBeTime(b.Str()) {
		return order, true
	}
	x, isX := shortNumber(a.Str())
	y, isY := shortNumber(b.Str())
	text, textAt := a.Str(), 0 // the operand that is not a number
	if isX {
		text, textAt = b.Str(), 1
	}
	switch {
	case isX && isY:
		if byValue, _ := windows.Compare(&x, &y); k.numeric {
			return byValue, true
		} else if byValue != order {
			k.report(e, remark.AsText, a, b, false)
		}
	case !isX && !isY, k.constant[textAt]: // the order of texts is intended
	case k.numeric && (text == "" || text[0] < '0' || text[0] > '9'):
		k.report(e, remark.Mismatch, a, b, isX)
		return 0, false
	case k.numeric, k.constant[1-textAt]:
		k.report(e, remark.AsText, a, b, isX)
	}
	return order, true
}

// shortNumber is parseNumber for texts that are too short to count as work.
func shortNumber(s string) (windows.Value, bool) {
	if len(s) > shortText {
		return windows.Value{}, false
	}
	return parseNumber(s)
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
