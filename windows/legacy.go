package windows

import (
	"slices"
	"strings"
)

// SetLegacy switches between the corrected rules and those of the builds up to f558cfa9, by which
// input that such a build has processed is replayed. Open windows are kept. Under the old rules
//
//   - sums, averages, variances and percentiles refuse numbers in quotes, and MIN and MAX give
//     them as text;
//   - MIN and MAX order times that are text by their bytes;
//   - floats without a fraction come out of lists and of PERCENTILE_DISC as bigints.
//
// The entries of an ordered list begin with the values that they are ordered by, and the old
// rules left times and numbers in quotes as text there. Mixed with corrected entries they would
// sort after all of those, whatever their value. So Options.Reorder converts each old entry: here
// for the slices in memory, and in readMultiset for whatever is read later.
func (o *Operator) SetLegacy(legacy bool) {
	if o.opt.Legacy == legacy {
		return
	}
	o.opt.Legacy = legacy
	o.stacks.reset(o) // they were merged by the other rules, and a recovery would merge them anew
	for i := range o.sh.cols {
		c := &o.sh.cols[i]
		if c.legacy = legacy; c.reorder == nil {
			continue
		}
		for _, s := range o.slices {
			if s.place != inMemory {
				continue
			}
			for row := range s.rows.keys {
				if m := c.multisetOf(s.rows.row(row)[s.rows.lay.at[i]:], &s.rows.texts); m != nil {
					before := m.bytes
					c.reorderList(m)
					s.rows.texts.bytes += m.bytes - before
				}
			}
		}
	}
}

// reorderList converts the entries of a list that were written by the old rules.
func (c *column) reorderList(m *multiset) {
	if c.reorder == nil || c.legacy {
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
