package windows

import "math"

// KeyFloats records which whole numbers of a group key were floats.
//
// A key tuple has one encoding for 8 and 8.0, so that both fall into one group, and decodes it as
// the bigint 8. But 100 / 8 and 100 / 8.0 differ. So each row keeps one bit for each whole number
// in its key, in the order of the tuple, including those inside records and arrays. A bit is set
// if any record of the group had a float there. Merging rows takes the union of their bits, so
// the result does not depend on the order of records, slices or partitions.
//
// The bits live in the upper part of the word that counts a row's records. A column of their own
// would cost every query a word per row, and would change the shape of state that is already
// stored. Whole numbers beyond the first keyFloatBits of a key stay bigints.
type KeyFloats struct {
	bits uint32
	seen uint8 // whole numbers so far
}

const (
	keyFloatBits = 24
	countBits    = 64 - keyFloatBits
	countMask    = 1<<countBits - 1
)

// recordsOf returns the number of records in the first word of a row.
func recordsOf(word uint64) int64 { return int64(word & countMask) }

// joinCounts merges the first words of two rows of one group.
func joinCounts(a, b uint64) uint64 { return (a + b&countMask) | b&^countMask }

// Any reports whether the key has a float without a fraction.
func (f KeyFloats) Any() bool { return f.bits != 0 }

// Bits returns the bits, for storing them with a row.
func (f KeyFloats) Bits() uint32 { return f.bits }

// KeyFloatsOf is the inverse of [KeyFloats.Bits].
func KeyFloatsOf(bits uint32) KeyFloats { return KeyFloats{bits: bits & (1<<keyFloatBits - 1)} }

// Note takes the next value of a key into account.
func (f *KeyFloats) Note(v *Value) {
	if bit := f.next(v); v.kind == Float {
		f.bits |= bit
	}
	for i := range members(v) {
		f.Note(member(v, i))
	}
}

// Restore turns the bigints of a decoded key back into floats where the group had floats.
func (f KeyFloats) Restore(key []Value) {
	f.seen = 0
	for i := range key {
		f.restore(&key[i])
	}
}

func (f *KeyFloats) restore(v *Value) {
	if f.next(v)&f.bits != 0 {
		*v = FloatOf(float64(v.Bigint()))
	}
	for i := range members(v) {
		f.restore(member(v, i))
	}
}

// next returns the bit of the next value of a key, 0 if that has none.
func (f *KeyFloats) next(v *Value) uint32 {
	if n := WholeAsBigint(*v); n.kind != Bigint || f.seen == keyFloatBits {
		return 0
	}
	f.seen++
	return 1 << (f.seen - 1)
}

// members returns how many values a record or array holds, 0 for other kinds.
func members(v *Value) int {
	if o := v.Record(); o != nil {
		return len(o.Fields)
	}
	return len(v.Array())
}

func member(v *Value, i int) *Value {
	if o := v.Record(); o != nil {
		return &o.Fields[i].Value
	}
	return &v.Array()[i]
}

// WholeAsBigint returns a float without a fraction as the equal bigint, as a key tuple does, and
// any other value unchanged.
func WholeAsBigint(v Value) Value {
	if f := v.Float(); v.kind == Float && f == math.Floor(f) && f >= -1<<63 && f < 1<<63 {
		return BigintOf(int64(f))
	}
	return v
}

// AddFloats is Add, or AddFor if timeline is not nil, for a key that has floats without a fraction.
func (o *Operator) AddFloats(timeline []byte, pos int64, ts Tick, key []byte, floats KeyFloats, args []Value) Outcome {
	o.floats = uint64(floats.bits) << countBits

	var out Outcome
	if timeline != nil {
		out = o.AddFor(timeline, pos, ts, key, args)
	} else {
		out = o.Add(pos, ts, key, args)
	}

	o.floats = 0
	return out
}
