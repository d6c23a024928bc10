package twins

import "hash/maphash"

// index maps the keys of devices and modules to the numbers of their rows.
//
// It is an open-addressed table rather than a map, because with many devices the cache misses of a
// map cost as much as the rest of a record. A slot takes 16 bytes whatever the length of the key, and
// a lookup reads one cache line, which touch can fetch ahead.
//
// A slot has a 96-bit hash in place of the key. The seeds are random and never leave the process, so
// nobody can choose keys that collide, and among a million keys the chance of a collision is 10^-17.
type index struct {
	slots   []slot // the length is a power of two
	count   int
	seeds   [2]maphash.Seed
	touched uint32 // what touch has read, so that the compiler does not leave the reads out
}

type slot struct {
	hash  uint64
	check uint32
	row   uint32 // 0: the slot is empty
}

const slotBytes = 16

func newIndex() index {
	return index{slots: make([]slot, 16), seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}}
}

// find returns the place of a key's slot, or of the empty slot where the key belongs, and the slot
// that the key would have without a row.
func (x *index) find(key string) (at uint64, want slot) {
	want = slot{hash: maphash.String(x.seeds[0], key), check: uint32(maphash.String(x.seeds[1], key))}
	mask := uint64(len(x.slots) - 1)
	for at = want.hash & mask; ; at = (at + 1) & mask {
		if s := &x.slots[at]; s.row == 0 || s.hash == want.hash && s.check == want.check {
			return at, want
		}
	}
}

// get returns the row of a key, or 0.
func (x *index) get(key string) uint32 {
	at, _ := x.find(key)
	return x.slots[at].row
}

// add inserts a key that is absent, and returns by how many bytes the index has grown.
func (x *index) add(key string, row uint32) (grown int64) {
	if x.count++; x.count > len(x.slots)*3/4 {
		old := x.slots
		x.slots, grown = make([]slot, 2*len(old)), int64(len(old))*slotBytes
		mask := uint64(len(x.slots) - 1)
		for _, s := range old {
			at := s.hash & mask
			for s.row != 0 && x.slots[at].row != 0 {
				at = (at + 1) & mask
			}
			if s.row != 0 {
				x.slots[at] = s
			}
		}
	}
	at, s := x.find(key)
	s.row = row
	x.slots[at] = s
	return grown
}

// remove deletes a key, and returns the row that it had, or 0.
func (x *index) remove(key string) uint32 {
	hole, _ := x.find(key)
	row, mask := x.slots[hole].row, uint64(len(x.slots)-1)
	if row == 0 {
		return 0
	}
	// Later slots of the same cluster move up, unless that would put them before their own place.
	for at := (hole + 1) & mask; x.slots[at].row != 0; at = (at + 1) & mask {
		if (at-x.slots[at].hash)&mask >= (at-hole)&mask {
			x.slots[hole], hole = x.slots[at], at
		}
	}
	x.slots[hole] = slot{}
	x.count--
	return row
}

// touch reads the slots of some keys in a loop of its own, so that their cache misses overlap.
func (x *index) touch(keys [][]byte) {
	var places [32]uint64
	keys = keys[:min(len(keys), len(places))]
	for i, key := range keys {
		places[i] = maphash.Bytes(x.seeds[0], key) & uint64(len(x.slots)-1)
	}
	for _, at := range places[:len(keys)] {
		x.touched += x.slots[at].row
	}
}
