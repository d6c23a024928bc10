package windows

import (
	"strings"
	"unsafe"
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
	index  *valueIndex // places by value; nil: to be built by the next record
	sorted bool
	bytes  int // what the values take
	over   bool

	limit uint64 // how many of the lowest values are kept; 0: all
	last  string // with a limit: nothing beyond it is kept, "" if there is room

	form   *sketchForm // nil: it is exact, or gives up
	sketch sketch      // in place of values; nil: there is none

	bag *numberBag // nil unless the column has bags; maxMultiset does not apply to it
}

// memory returns the bytes of the values and the bag.
func (m *multiset) memory() int { return m.bytes + m.bag.bytes() }

// ownBag returns the bag, which it makes if there is none.
func (m *multiset) ownBag() *numberBag {
	if m.bag == nil {
		m.bag = new(numberBag)
	}
	return m.bag
}

// counted is a value and how often it came.
type counted struct {
	value string
	times uint64
}

func compareCounted(a, b counted) int { return strings.Compare(a.value, b.value) }

func sortCounted(values []counted) { sortByTuple(values, func(c counted) string { return c.value }) }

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

// add counts a value so many times. It copies the value if it keeps it.
func (m *multiset) add(value string, times uint64) {
	if m.over || m.last != "" && value > m.last {
		return
	}
	if m.sketch != nil {
		m.sketch.add(unsafe.Slice(unsafe.StringData(value), len(value)), times)
		m.bytes = m.sketch.bytes()
		return
	}
	if m.isShortList() {
		m.insert(value, times, true)
		return
	}
	if m.index == nil {
		m.index = newValueIndex(m.values)
	}
	n := len(m.values)
	if i := m.index.place(m.values, value); i < n {
		m.values[i].times += times
		return
	}
	m.sorted = n == 0 || m.sorted && value > m.values[n-1].value
	if m.limit == 0 {
		value = m.index.clone(value)
	} else { // a list drops values, whose memory must become free
		value = strings.Clone(value)
	}
	m.push(counted{value, times})
	if m.limit == 0 {
		m.bound()
	} else if uint64(n) > 2*m.limit+32 || m.bytes-n*countedBytes > 2*m.maxText() {
		m.order()
		m.bound()
	}
}

func (m *multiset) isShortList() bool { return m.limit > 0 && m.limit <= maxInserted }

// insert counts a value of a short list. A borrowed value is copied if the list keeps it.
func (m *multiset) insert(value string, times uint64, borrowed bool) {
	values, i := m.order(), 0
	for i < len(values) && values[i].value < value {
		i++
	}
	if i < len(values) && values[i].value == value {
		values[i].times += times
	} else {
		v := counted{value, times}
		if borrowed {
			v.value = strings.Clone(value)
		}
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
	if n := len(m.values); n == cap(m.values) && n > 1 { // append grows a long slice by only a quarter
		m.values = append(make([]counted, 0, 2*n), m.values...)
	}
	m.values = append(m.values, v)
	m.bytes += len(v.value) + countedBytes
}

// order returns the values in order.
func (m *multiset) order() []counted {
	if !m.sorted {
		sortCounted(m.values)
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
	if a.bag != nil || b.bag != nil {
		m.bag = new(numberBag)
		m.bag.join(a.bag)
		m.bag.join(b.bag)
	}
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
func (c *column) keepsFloats() bool { return !c.sets }

// keepValue adds the value of a record.
func (c *column) keepValue(w []uint64, v *Value, t *texts) {
	m := c.ownMultiset(w, t)
	if c.bags {
		if word, ok := bagged(v); ok {
			t.bytes -= m.bag.bytes()
			m.ownBag().add(word)
			t.bytes += m.bag.bytes()
			return
		}
	}
	before := m.bytes
	if entry := v.Array(); m.last != "" && len(entry) > 1 {
		// Most entries lie beyond a full list, and their first sort key shows that.
		if t.tuple = appendKey(append(t.tuple[:0], tagArray), &entry[0], c.keepsFloats()); alias(t.tuple) > m.last {
			return
		}
	}
	t.tuple = appendKey(t.tuple[:0], v, c.keepsFloats())
	m.add(alias(t.tuple), 1)
	t.bytes += m.bytes - before
}

// takeValues adds those of a partial, whose multiset the row may keep.
func (c *column) takeValues(w []uint64, t *texts, from *multiset) {
	if from == nil {
		return
	}
	if w[c.wide.values] == 0 && from.sketch == nil {
		w[c.wide.values] = t.hold(from)
		return
	}
	m := c.ownMultiset(w, t)
	if from.bag != nil {
		t.bytes -= m.bag.bytes()
		m.ownBag().join(from.bag)
		t.bytes += m.bag.bytes()
	}
	before := m.bytes
	switch {
	case from.over:
		*m = multiset{over: true}
	case from.sketch != nil:
		if m.sketch == nil {
			m.condense()
		}
		m.join(from)
	case m.sorted && m.limit == 0 && m.form == nil && m.bag == nil && !m.over && len(m.values) <= 4*len(from.values):
		// Both are in order, so one pass needs neither an index nor copies of the values.
		*m = *mergeMultisets(m, from)
		t.bytes += m.bytes - before
		return
	}
	for _, v := range from.values {
		if !m.isShortList() || m.over {
			m.add(v.value, v.times)
		} else if m.last == "" || v.value <= m.last {
			m.insert(v.value, v.times, false)
		}
	}
	t.bytes += m.bytes - before
}
