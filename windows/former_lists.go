package windows

import (
	"slices"
	"strings"
)

// SetReorder makes [Aggregator.Read] convert the entries of ordered lists: see [Options.Reorder].
func (a *Aggregator) SetReorder(reorder []func(entry []Value) bool) { a.sh.setReorder(reorder) }

func (sh *shape) setReorder(reorder []func(entry []Value) bool) {
	for i := range sh.cols {
		if c := &sh.cols[i]; c.arg < len(reorder) {
			c.reorder = reorder[c.arg]
		}
	}
}

// reorderList converts the entries of a list that has been read from a store, a snapshot or a partial.
//
// The entries of an ordered list begin with the keys that they are ordered by. The releases up to 0.4 encoded
// some keys in other ways, and such entries would sort after all present ones, whatever their value.
func (c *column) reorderList(m *multiset) {
	if c.reorder == nil {
		return
	}
	m.order()
	m.bound() // a saved list has lost the same entries
	if !slices.ContainsFunc(m.values, func(v counted) bool {
		c.scalars = appendScalars(c.scalars[:0], v.value)
		return c.reorder(c.scalars)
	}) {
		return
	}
	old := m.values
	*m = multiset{limit: m.limit, sorted: true}
	for i := range old {
		entry := old[i].decode()
		c.reorder(entry.Array())
		m.add(alias(appendKey(nil, &entry, true)), old[i].times)
	}
}

// appendScalars appends the members of a list's entry, with NULL for records and arrays. That shows
// whether the entry needs converting, without the cost of decoding the record that it carries.
func appendScalars(dst []Value, entry string) []Value {
	rest, isArray := strings.CutPrefix(entry, string(rune(tagArray)))
	for isArray && rest != "" && rest[0] != tagEnd {
		var v Value
		if rest[0] != tagRecord && rest[0] != tagArray {
			v, rest, _ = decodeKey(rest, 0, reading{floats: true}) // an error leaves no rest
		} else if end := skipKey(rest, 0, 0, true); end >= 0 {
			rest = rest[end:]
		} else {
			break
		}
		dst = append(dst, v)
	}
	return dst
}
