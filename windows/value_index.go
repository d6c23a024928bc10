package windows

import (
	"hash/maphash"
	"math/bits"
	"unsafe"
)

// valueIndex finds the places of a multiset's values. A Go map would hash a new value twice, hash
// all values again whenever it grows, and give the collector a second pointer to each value.
type valueIndex struct {
	slots []keySlot    // open addressing; an entry is a place plus one
	seed  maphash.Seed // shows nowhere
	salt  uint64       // derived from seed, for numbers
	text  []byte       // new values are cut from its spare capacity
}

func newValueIndex(values []counted) *valueIndex {
	x := &valueIndex{slots: make([]keySlot, max(8, 2<<bits.Len(uint(len(values))))), seed: maphash.MakeSeed()}
	x.salt = maphash.String(x.seed, "")
	for i := range values {
		x.put(keySlot{x.hash(values[i].value), uint32(i + 1)})
	}
	return x
}

// probeStep leads out of a cache line that consecutive integers have filled. It is odd, so a search
// reaches every slot.
const probeStep = 9

// hash gives eight consecutive integers the slots of one cache line, because IDs and measurements
// that arrive together are mostly close together.
func (x *valueIndex) hash(value string) uint32 {
	if len(value) != 10 || value[0] != tagNumber {
		return uint32(maphash.String(x.seed, value))
	}
	n := bigEndian(value[1:])
	hi, lo := bits.Mul64(n>>3^x.salt, 0x9e3779b97f4a7c15)
	return uint32((hi^lo)*0xbf58476d1ce4e5b9>>32) ^ uint32(n&7)
}

func (x *valueIndex) put(s keySlot) {
	mask := uint32(len(x.slots) - 1)
	i := s.hash & mask
	for x.slots[i].entry != 0 {
		i = (i + probeStep) & mask
	}
	x.slots[i] = s
}

// place returns the place of a value. For a new value it returns len(values), and the caller must
// append the value.
func (x *valueIndex) place(values []counted, value string) int {
	if 8*len(values) > 5*len(x.slots) {
		x.grow()
	}
	hash, mask := x.hash(value), uint32(len(x.slots)-1)
	for i := hash & mask; ; i = (i + probeStep) & mask {
		switch s := &x.slots[i]; {
		case s.entry == 0:
			*s = keySlot{hash, uint32(len(values) + 1)}
			return len(values)
		case s.hash == hash && values[s.entry-1].value == value:
			return int(s.entry - 1)
		}
	}
}

func (x *valueIndex) grow() {
	old := x.slots
	x.slots = make([]keySlot, 2*len(old))
	for _, s := range old {
		if s.entry != 0 {
			x.put(s)
		}
	}
}

// clone copies a value. The short values of a large set share their allocations.
func (x *valueIndex) clone(value string) string {
	const maxShared = 256
	if cap(x.text)-len(x.text) < len(value) {
		x.text = make([]byte, 0, max(1, min(len(x.slots)/2, maxShared)/len(value))*len(value))
	}
	x.text = append(x.text, value...)
	return alias(x.text[len(x.text)-len(value):])
}

// alias returns bytes as a string that is valid until the bytes change.
func alias(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
