package windows

import (
	"encoding/binary"
	"slices"
)

// A multiset is encoded as
//
//	values × 2, + 1 if there were too many (uvarint), and for each in order
//	  bytes shared with the value before (uvarint) | length of the rest (uvarint) | the rest
//	  how often it came (uvarint)
//
// or as 3 (uvarint) | a sketch

// appendMultiset writes a multiset, of which nil has no values. It leaves one that takes
// records as it is.
func appendMultiset(dst []byte, m *multiset) []byte {
	if m == nil {
		return append(dst, 0)
	}
	if m.sketch != nil {
		return m.appendSketch(dst)
	}
	values := m.values
	if !m.sorted {
		values = slices.Clone(values)
		sortCounted(values)
	}
	return appendCounted(dst, values, m.over)
}

func appendCounted(dst []byte, values []counted, over bool) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(values))<<1|uint64(bit(over)))
	before := ""
	for _, v := range values {
		shared := 0
		for shared < len(before) && shared < len(v.value) && before[shared] == v.value[shared] {
			shared++
		}
		dst = binary.AppendUvarint(dst, uint64(shared))
		dst = appendText(dst, v.value[shared:])
		dst = binary.AppendUvarint(dst, v.times)
		before = v.value
	}
	return dst
}

// readMultiset reads one, nil if it has no values.
func (c *column) readMultiset(p []byte) (*multiset, []byte, bool) {
	n, p, ok := uvarint(p)
	if !ok || n>>1 > uint64(len(p)) {
		return nil, nil, false
	}
	if n == isSketch {
		return c.readSketch(p)
	}
	m := &multiset{limit: c.limit, form: c.form, sorted: true, over: n&1 != 0}
	if n >>= 1; n == 0 && !m.over {
		return nil, p, true
	}
	m.values = make([]counted, 0, n)
	before := ""
	for range n {
		var shared, length, times uint64
		if shared, p, ok = uvarint(p); !ok || shared > uint64(len(before)) {
			return nil, nil, false
		}
		if length, p, ok = uvarint(p); !ok || length > uint64(len(p)) {
			return nil, nil, false
		}
		v := before[:shared] + string(p[:length])
		if times, p, ok = uvarint(p[length:]); !ok || times == 0 || times > maxRecords {
			return nil, nil, false
		}
		if v <= before || m.over || m.bytes > maxMultiset || !isTuple(v, !c.sets) {
			return nil, nil, false
		}
		m.push(counted{v, times})
		before = v
	}
	m.bound()
	c.reorderList(m)
	return m, p, true
}

// isTuple reports whether a value can be decoded.
func isTuple(v string, floats bool) bool {
	return skipKey(v, 0, 0, floats) == len(v)
}

// partialText is about how many bytes of values go with a partial: a record of the log holds
// no more than a mebibyte.
const partialText = 256 << 10

// part returns the end of the values from a place on that go together.
func (m *multiset) part(from int) int {
	size := 0
	for i, v := range m.values[from:] {
		if size += len(v.value) + 4; size > partialText && i > 0 {
			return from + i
		}
	}
	return len(m.values)
}
