package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// sortable returns an expression whose values have the order and the equality that the type of x asks for. Without
// a cast, the engine would order texts as the numbers or times that they spell.
func (b *binder) sortable(x syntax.Expr) syntax.Expr {
	switch t := b.types[x]; {
	case t.IsText() && !castsToText(x):
		return b.typed(&syntax.CastExpr{Pos: x.Position(), X: x, Kind: windows.String}, t)
	case b.mayBeSpelled(x):
		return b.typed(syntax.CallOf(x.Position(), intervalLength, x), t)
	}
	return x
}

// warnOfTextOrder warns if a query asks for the order of a text column that has numbers. The user may not know the
// column's type, which the values of other devices can decide.
func (b *binder) warnOfTextOrder(keys ...syntax.Expr) {
	for _, x := range keys {
		if name, ok := b.numberTexts[x]; ok && b.types[x].IsText() {
			b.warnOnce(x.Position(), "the column "+syntax.Clip(name)+" has the type text, so its numbers are ordered as text, with 100 before 9; "+
				"to order them by value, use TRY_CAST(… AS float8), or to keep this order, add ::text")
		}
	}
}

// passingOn returns x, and notes for warnOfTextOrder that x passes on the values of other expressions.
func (b *binder) passingOn(x syntax.Expr, sources ...syntax.Expr) syntax.Expr {
	for _, source := range sources {
		if name, ok := b.numberTexts[source]; ok {
			b.numberTexts[x] = name
		}
	}
	return x
}

// settleKeys makes a query group and sort by what the types of its keys mean:
//
//   - Intervals of one length are equal, such as 1 day and 24 hours. One of them stands for their group.
//   - A group has many originals of a column, so the column's value takes their place.
func (b *binder) settleKeys(s *syntax.Select) {
	if !b.postgres || b.err != nil {
		return
	}
	id := func(x syntax.Expr) string {
		text := fullText(x)
		b.charge(x.Position(), len(text)/256)
		return strings.ToLower(text)
	}
	standIns, keys := map[string]syntax.Expr{}, map[string]bool{}
	for i := range s.Group {
		key := &s.Group[i].Expr
		switch {
		case *key == nil || syntax.LiteralOf(*key) != nil:
			continue
		case b.originals[*key] != nil:
			standIns[id(b.original(*key))] = *key
		case b.mayBeSpelled(*key):
			standIns[id(*key)] = b.outermostInterval(syntax.CallOf(s.Pos, "MIN", *key))
			*key = b.sortable(*key)
		}
		keys[id(*key)] = true
	}
	settled := func(x syntax.Expr) syntax.Expr {
		if len(standIns) == 0 {
			return x
		}
		y, _ := syntax.RewriteWhole(x, func(y syntax.Expr) (syntax.Expr, bool) {
			if b.err != nil || syntax.IsAggregateCall(y) {
				return y, true
			}
			text := id(y)
			if standIn := standIns[text]; standIn != nil && !keys[text] {
				return b.shared(standIn), true
			}
			return y, keys[text]
		}, syntax.KeepColumn)
		return y
	}
	s.Items, s.Having = slices.Clone(s.Items), settled(s.Having)
	for i := range s.Items {
		item := &s.Items[i]
		if strings.HasPrefix(item.Alias, sortKeyAlias) && b.mayBeSpelled(item.Expr) {
			item.Expr = b.sortable(item.Expr)
		}
		item.Expr = settled(item.Expr)
	}
}

// settleOrder is settleKeys for the keys within a call.
func (b *binder) settleOrder(x *syntax.Call) {
	countsDistinct := x.Distinct && syntax.EqualNames(x.Name, "COUNT") && len(x.Args) == 1
	if countsDistinct && b.mayBeSpelled(x.Args[0]) {
		x.Args[0] = b.sortable(x.Args[0])
	}
	if x.Over == nil || !b.postgres {
		return
	}

	for i, key := range x.Over.Partition {
		if b.mayBeSpelled(key) {
			x.Over.Partition[i] = b.sortable(key)
		}
	}
	b.settleSortKeys(x, !syntax.IsWindowCall(x)) // a window function sorts texts exactly by itself
}

// settleSortKeys makes the intervals in a call's ORDER BY sortable, and with castTexts also the texts.
func (b *binder) settleSortKeys(x *syntax.Call, castTexts bool) {
	for i, key := range x.Over.Order {
		b.warnOfTextOrder(key.X)
		if castTexts || b.mayBeSpelled(key.X) {
			x.Over.Order[i].X = b.sortable(key.X)
		}
	}
}
