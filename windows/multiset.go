package windows

import (
	"slices"
	"strings"
)

// multiset holds the values of an argument one by one, with how often each came, for the
// aggregates that need more than totals: COUNT(DISTINCT …), percentiles and lists.
//
// Values are key tuples (AppendTuple), whose bytes order as the values do, and of which equal
// numbers have the same. Only in lists does 8.0 differ from 8, which it follows.
//
// # Steps
//
//  1. While records come, an index finds the place of a value. New ones are appended. A short
//     list has no index, and is kept in order instead.
//  2. To merge or to evaluate, they are sorted, once for all windows that a closed slice is
//     part of. The index goes; a record that comes after all builds it anew.
//
// # Bounds
//
// A list needs its lowest values alone. What lies beyond them is thrown away now and then, and
// not looked at after that. It would be missing in no merge: whatever comes before a value
// here comes before it in all of them, too.
//
// Without such a limit, a multiset of more than maxMultiset gives up. Its aggregates have an
// error then. That, too, follows from the values alone and not from their order.
//
// For an aggregate that may be inexact, a multiset of more values than its form says becomes a
// sketch.
//
// Why not always a sketch: analysts compare counts with those of other systems, and of some
// thousand values an exact answer costs no more. Why not a sorted tree: nobody asks for the order
// before the window closes.
type multiset struct {
	values []counted
	index  map[string]int32 // places by value; nil: to be built by the next record
	sorted bool
	bytes  int // what the values take
	over   bool

	limit uint64 // how many of the lowest values are kept; 0: all
	last  string // with a limit: nothing beyond it is kept, "" if there is room

	form   *sketchForm // nil: it is exact, or gives up
	sketch sketch      // in place of values; nil: there is none
}

// counted is a value and how often it came.
type counted struct {
	value string
	times uint64
}

func compareCounted(a, b counted) int { return strings.Compare(a.value, b.value) }

const (
	countedBytes = 56       // of a value beside its text, in values and index
	maxMultiset  = 64 << 20 // about a million device ids
	maxList      = 1 << 20  // text of the values of a list; one more may lie beyond it
	maxInserted  = 32       // values, up to which inserting in order costs less than an index
)

// maxText returns how much text a list keeps.
func (m *multiset) maxText() int {
	if m.limit > MaxWholeList {
		return 8 * maxList
	}
	return maxList
}

// addValue counts a value so many times.
func addValue[T string | []byte](m *multiset, value T, times uint64) {
	if m.over || m.last != "" && string(value) > m.last {
		return
	}
	if m.sketch != nil {
		m.sketch.add([]byte(value), times)
		m.bytes = m.sketch.bytes()
		return
	}
	if m.limit > 0 && m.limit <= maxInserted {
		insertValue(m, value, times)
		return
	}
	if m.index == nil {
		m.index = make(map[string]int32, len(m.values))
		for i := range m.values {
			m.index[m.values[i].value] = int32(i)
		}
	}
	if i, ok := m.index[string(value)]; ok {
		m.values[i].times += times
		return
	}
	v := string(value)
	n := len(m.values)
	m.sorted = n == 0 || m.sorted && v > m.values[n-1].value
	m.index[v] = int32(n)
	m.push(counted{v, times})
	if m.limit == 0 {
		m.bound()
	} else if uint64(n) > 2*m.limit+32 || m.bytes-n*countedBytes > 2*m.maxText() {
		m.order()
		m.bound()
	}
}

// insertValue counts a value of a short list.
func insertValue[T string | []byte](m *multiset, value T, times uint64) {
	values, i := m.order(), 0
	for i < len(values) && values[i].value < string(value) {
		i++
	}
	if i < len(values) && values[i].value == string(value) {
		values[i].times += times
	} else {
		v := counted{string(value), times}
		if uint64(len(values)) == m.limit && i < len(values) { // the last value makes room
			m.bytes -= len(values[len(values)-1].value) + countedBytes
			m.values = values[:len(values)-1]
		}
		m.push(v)
		copy(m.values[i+1:], m.values[i:])
		m.values[i] = v
	}
	m.bound()
}

func (m *multiset) push(v counted) {
	m.values = append(m.values, v)
	m.bytes += len(v.value) + countedBytes
}

// order returns the values in order.
func (m *multiset) order() []counted {
	if !m.sorted {
		slices.SortFunc(m.values, compareCounted)
		m.sorted, m.index = true, nil
	}
	return m.values
}

// bound throws away what the multiset need not have, or may not. With a limit it is in order.
func (m *multiset) bound() {
	switch {
	case m.form != nil:
		if len(m.values) > m.form.exact {
			m.condense()
		}
		return
	case m.limit == 0:
		if m.bytes > maxMultiset {
			*m = multiset{over: true}
		}
		return
	}
	times, text := uint64(0), 0
	for i := range m.values {
		if times += m.values[i].times; times < m.limit && text <= m.maxText() {
			text += len(m.values[i].value)
			continue
		}
		for _, v := range m.values[i+1:] {
			m.bytes -= len(v.value) + countedBytes
		}
		clear(m.values[i+1:])
		m.values, m.index, m.last = m.values[:i+1], nil, m.values[i].value
		return
	}
}

// mergeMultisets returns what both hold, as a new one unless one has nothing.
func mergeMultisets(a, b *multiset) *multiset {
	switch {
	case b == nil || a != nil && a.over:
		return a
	case a == nil || b.over:
		return b
	case a.sketch != nil || b.sketch != nil:
		return mergeSketches(a, b)
	}
	x, y := a.order(), b.order()
	m := &multiset{limit: a.limit, form: a.form, sorted: true, values: make([]counted, 0, max(len(x), len(y)))}
	for len(x) > 0 && len(y) > 0 {
		switch order := strings.Compare(x[0].value, y[0].value); {
		case order < 0:
			m.push(x[0])
			x = x[1:]
		case order > 0:
			m.push(y[0])
			y = y[1:]
		default:
			m.push(counted{x[0].value, x[0].times + y[0].times})
			x, y = x[1:], y[1:]
		}
	}
	for _, v := range x {
		m.push(v)
	}
	for _, v := range y {
		m.push(v)
	}
	m.bound()
	return m
}

// multisetOf is that of a wide row, nil if it has none.
func (c *column) multisetOf(w []uint64, t *texts) *multiset {
	if at := w[c.wide.values]; at > 0 {
		return t.sets[at-1]
	}
	return nil
}

// ownMultiset is that of a row that is changed, made if it has none.
func (c *column) ownMultiset(w []uint64, t *texts) *multiset {
	if w[c.wide.values] == 0 {
		w[c.wide.values] = t.hold(&multiset{limit: c.limit, form: c.form, sorted: true})
	}
	return t.sets[w[c.wide.values]-1]
}

// keepsFloats reports whether the multiset tells 8.0 from 8.
func (c *column) keepsFloats() bool { return !c.sets && !c.legacy }

// keepValue adds the value of a record.
func (c *column) keepValue(w []uint64, v *Value, t *texts) {
	m := c.ownMultiset(w, t)
	before := m.bytes
	t.tuple = appendKey(t.tuple[:0], v, c.keepsFloats())
	addValue(m, t.tuple, 1)
	t.bytes += m.bytes - before
}

// takeValues adds those of a partial.
func (c *column) takeValues(w []uint64, t *texts, from *multiset) {
	if from == nil {
		return
	}
	m := c.ownMultiset(w, t)
	before := m.bytes
	switch {
	case from.over:
		*m = multiset{over: true}
	case from.sketch != nil:
		if m.sketch == nil {
			m.condense()
		}
		m.join(from)
	}
	for _, v := range from.values {
		addValue(m, v.value, v.times)
	}
	t.bytes += m.bytes - before
}
