package sql

import (
	"hash/maphash"
	"strings"

	"github.com/gemello/gemello/windows"
)

// tableIndex finds rows by their keys. Rows with equal keys form a chain in the order of the table.
//
// Why not a map: a lookup mostly waits for memory, and a map needs three accesses one after the other.
// Here a slot holds the key itself unless the key is long, so one access is usual.
type tableIndex struct {
	seed   maphash.Seed // shows nowhere
	slots  []indexSlot  // with linear probing
	long   []string     // keys that do not fit into their slot, by row; nil if there are none
	next   []int32      // by row; -1 ends a chain
	unique bool         // each chain has one row
}

type indexSlot struct {
	hash  uint32 // its lowest bit says whether the key is plain
	first int32  // row of the chain, plus one; 0: the slot is empty
	size  uint8  // of the key in text, or longKey
	text  [23]byte
}

const longKey = 0xff

func (t *Table) index(at int, keys []*Expr) *tableIndex {
	x := &tableIndex{seed: maphash.MakeSeed(), slots: make([]indexSlot, len(t.rows)*7/4+1), next: make([]int32, len(t.rows)), unique: true}
	t.eachRow(at, func(env *Env, row int) {
		key, plain, ok := env.joinKey(keys)
		if !ok {
			return
		}
		s, hash := x.slot(key, plain)
		x.next[row], x.unique = s.first-1, x.unique && s.first == 0
		s.hash, s.first, s.size = hash, int32(row+1), uint8(copy(s.text[:], key))
		if len(key) <= len(s.text) {
			return
		}
		if x.long == nil {
			x.long = make([]string, len(t.rows))
		}
		if s.size, x.long[row] = longKey, key; !plain {
			x.long[row] = strings.Clone(key)
		}
	})
	return x
}

// slot returns the slot that has a key, or else the empty slot where the key belongs.
func (x *tableIndex) slot(key string, plain bool) (*indexSlot, uint32) {
	hash := uint32(maphash.String(x.seed, key)) &^ 1
	if plain {
		hash |= 1
	}
	for i := int(uint64(hash) * uint64(len(x.slots)) >> 32); ; i++ {
		if i == len(x.slots) {
			i = 0
		}
		s := &x.slots[i]
		if s.first == 0 || s.hash == hash && (s.size == longKey && x.long[s.first-1] == key || s.size != longKey && string(s.text[:s.size]) == key) {
			return s, hash
		}
	}
}

// find returns the first row whose keys equal the probes, or -1.
func (x *tableIndex) find(env *Env, probes []*Expr) int32 {
	key, plain, ok := env.joinKey(probes)
	if !ok {
		return -1
	}
	s, _ := x.slot(key, plain)
	return s.first - 1
}

// joinKey evaluates the keys of one side. It returns one string as it is (plain), and other keys as
// a tuple that is valid until the next call. Tuples make equal numbers equal, and cast nothing else
// (semantics 6.3). ok is false if a key is NULL, a record or an array, which equal nothing.
func (e *Env) joinKey(keys []*Expr) (key string, plain, ok bool) {
	e.forget()
	e.tuple = e.tuple[:0]
	for _, k := range keys {
		v := k.eval(e)
		switch kind := v.Kind(); {
		case kind == windows.Null || kind == windows.Record || kind == windows.Array || !e.spend(len(v.Str())):
			return "", false, false
		case kind == windows.String && len(keys) == 1:
			return v.Str(), true, true
		}
		e.tuple = windows.AppendTuple(e.tuple, v)
	}
	return aliasString(e.tuple), false, true
}
