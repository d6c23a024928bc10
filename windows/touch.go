package windows

import "hash/maphash"

// TouchKeys is how many keys Touch takes at a time.
const TouchKeys = 32

// Touch reads what Add will need of the group keys of coming records, so that
// their cache misses overlap instead of following one another. With a hundred
// thousand devices they are most of what a record costs. It changes nothing
// that rows show, and keys may be wrong or missing.
//
// Each stage is a loop of its own: its loads do not depend on each other, and
// the processor has many of them under way at once.
func (o *Operator) Touch(keys [][]byte) {
	var at [TouchKeys]uint32
	n := min(len(keys), TouchKeys)
	t := o.keys
	mask := uint32(len(t.slots) - 1)
	for i := range n {
		at[i] = uint32(maphash.Bytes(t.seed, keys[i])) & mask
	}
	for i := range n {
		at[i] = t.slots[at[i]].entry
	}
	seen := uint8(0)
	for i := range n {
		if e := at[i]; e != 0 {
			seen += t.short[e-1].size + uint8(t.refs[e-1])
		}
	}
	o.touched += seen // the loads are of use to nobody else
	if o.cur != nil {
		o.touched += o.cur.touch(at, n)
	}
	// Records that are out of order alternate between the slices that the watermark has not passed.
	for _, s := range o.slices[max(0, len(o.slices)-touchSlices):] {
		if s != o.cur && s.hi >= o.watermark {
			o.touched += s.touch(at, n)
		}
	}
}

// touchSlices is how many of the newest slices Touch reads.
const touchSlices = 2

// touch reads the rows of the first n keys, which are key numbers plus one, or zero. What it
// returns has no meaning.
func (s *slice) touch(at [TouchKeys]uint32, n int) uint8 {
	if !s.index.direct || s.rows == nil {
		return 0
	}
	slots, rows := s.index.slots, s.rows
	for i := range n {
		if e := at[i]; e != 0 && int(e-1) < len(slots) {
			at[i] = slots[e-1]
		} else {
			at[i] = 0
		}
	}
	count := uint64(0)
	for i := range n {
		if row := at[i]; row != 0 && int(row) <= len(rows.keys) {
			count += rows.row(int(row) - 1)[0]
		}
	}
	return uint8(count)
}
