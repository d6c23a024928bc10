package windows

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

// numberBag holds the numbers of a multiset in a query that has an end: see [Options.Finite].
//
// A multiset keeps tuples in order, which suits windows that are saved and merged again and again. But that takes 70
// bytes and a place in a sort for each different number, and a meter has millions. The bag appends eight bytes,
// counts repeated numbers only where that saves memory, and finds a percentile without sorting.
//
// Numbers are stored as their orderedFloat. The bag takes only those below 2^53, for which that is exact.
type numberBag struct {
	loose    [][]uint64 // chunks of numbers that count once; only the last chunk is ever changed
	repeated []repeatedNumber
	size     int // the elements of both
	tried    int // the size after the last call of condense, or half of that if the call was in vain
}

type repeatedNumber struct{ word, times uint64 }

const (
	bagChunk = 8192
	// A bag is condensed if at most one in bagGrowth of its elements remains. After each attempt, it must grow by at
	// least that factor.
	bagGrowth, leastCondensed = 4, 256
	// maxRepeated bounds the temporary table of condense, at 16 MiB.
	maxRepeated = 1 << 19
)

// bagged returns the word of a value, or false if a bag cannot hold the value.
func bagged(v *Value) (word uint64, ok bool) {
	x := floatOf(v) + 0 // -0 equals 0
	return orderedFloat(x), (v.kind == Float || v.kind == Bigint) && math.Abs(x) < 1<<53
}

// bytes returns the memory of a bag, which may be nil.
func (b *numberBag) bytes() int {
	if b == nil {
		return 0
	}
	return 96 + 8*(b.size+len(b.repeated)+min(b.size, bagChunk)/2)
}

// openChunk returns the chunk that takes new numbers.
func (b *numberBag) openChunk() *[]uint64 {
	if n := len(b.loose); n == 0 || len(b.loose[n-1]) >= bagChunk {
		b.loose = append(b.loose, make([]uint64, 0, min(2*b.size, bagChunk)))
	}
	return &b.loose[len(b.loose)-1]
}

func (b *numberBag) add(word uint64) {
	chunk := b.openChunk()
	*chunk = append(*chunk, word)
	b.grow(1)
}

// addFloats is add for the floats before the first that a bag cannot hold, and returns their number.
func (b *numberBag) addFloats(floats []float64) (added int32) {
	for more := true; more && int(added) < len(floats); {
		chunk, rest := b.openChunk(), floats[added:]
		words := slices.Grow(*chunk, min(len(rest), bagChunk-len(*chunk)))
		for _, x := range rest[:min(len(rest), bagChunk-len(words), max(b.nextTry()-b.size, 1))] {
			if math.Abs(x) >= 1<<53 {
				more = false
				break
			}
			words = append(words, orderedFloat(x+0))
		}
		n := len(words) - len(*chunk)
		*chunk, added = words, added+int32(n)
		b.grow(n)
	}
	return added
}

// recentNumbers remembers most numbers of one bag. A distinct count need not add them again.
type recentNumbers struct {
	bag   *numberBag
	words *[1 << 15]uint64
}

// leastFiltered is the length of a run for which it pays to empty the recentNumbers.
const leastFiltered = 1024

// addNew is numberBag.addFloats, except that it skips most repeated numbers.
func (r *recentNumbers) addNew(b *numberBag, floats []float64) int32 {
	if r.words == nil {
		r.words = new([1 << 15]uint64)
	} else if r.bag != b {
		clear(r.words[:])
	}
	r.bag = b
	for i, x := range floats {
		word := orderedFloat(x + 0)
		if seen := &r.words[HashWord(word)>>(64-15)]; *seen != word {
			if math.Abs(x) >= 1<<53 {
				return int32(i)
			}
			*seen = word
			b.add(word)
		}
	}
	return int32(len(floats))
}

// HashWord hashes an integer or the bits of a float for a table in memory. Use the highest bits of the result.
func HashWord(word uint64) uint64 { return (word ^ word>>32) * 0x9e3779b97f4a7c15 }

// join adds the numbers of another bag, which may be nil. The two then share chunks.
func (b *numberBag) join(other *numberBag) {
	if other == nil {
		return
	}
	for _, chunk := range other.loose {
		if n := len(b.loose); n > 0 && len(chunk)+len(b.loose[n-1]) < leastCondensed {
			b.loose[n-1] = append(b.loose[n-1], chunk...)
		} else {
			b.loose = append(b.loose, slices.Clip(chunk))
		}
	}
	b.repeated = append(b.repeated, other.repeated...)
	b.grow(other.size)
}

// nextTry returns the size at which the bag is condensed.
func (b *numberBag) nextTry() int { return max(2*bagGrowth*b.tried, leastCondensed) }

func (b *numberBag) grow(by int) {
	b.size += by
	if b.size >= b.nextTry() {
		b.condense(b.size / bagGrowth)
	}
}

// all yields each element with its count.
func (b *numberBag) all(yield func(word, times uint64) bool) {
	for _, r := range b.repeated {
		if !yield(r.word, r.times) {
			return
		}
	}
	for _, chunk := range b.loose {
		for _, word := range chunk {
			if !yield(word, 1) {
				return
			}
		}
	}
}

// condense gives each different number one element, unless that would leave more than most elements.
func (b *numberBag) condense(most int) (done bool) {
	most, b.tried = min(most, maxRepeated), b.size/2
	size := bits.Len(uint(2 * most))
	places := make([]int32, 1<<size) // a hash table of indexes in found, from 1
	found := make([]repeatedNumber, 0, most)
	for word, times := range b.all {
		at := int(HashWord(word) >> (64 - size))
		for places[at] != 0 && found[places[at]-1].word != word {
			at = (at + 1) & (len(places) - 1)
		}
		if places[at] == 0 {
			if len(found) == most {
				return false
			}
			found = append(found, repeatedNumber{word: word})
			places[at] = int32(len(found))
		}
		found[places[at]-1].times += times
	}
	*b = numberBag{repeated: slices.Clone(found), size: len(found), tried: len(found)}
	return true
}

// distinct returns how many different numbers a bag has. The bag may be nil.
func (b *numberBag) distinct() int {
	if b == nil {
		return 0
	}
	if condensed := *b; condensed.condense(b.size) {
		return condensed.size
	}
	words := make([]uint64, 0, b.size)
	for word := range b.all {
		words = append(words, word)
	}
	slices.Sort(words)
	return len(slices.Compact(words))
}

// count returns how many numbers were added.
func (b *numberBag) count() uint64 {
	n := uint64(b.size - len(b.repeated))
	for _, r := range b.repeated {
		n += r.times
	}
	return n
}

// at returns the number at a place in ascending order, from 0. Each pass counts the numbers in 256 parts of a
// range, and goes on with the part that has the place.
func (b *numberBag) at(place uint64) uint64 {
	low, high := uint64(math.MaxUint64), uint64(0)
	for word := range b.all {
		low, high = min(low, word), max(high, word)
	}
	for low < high {
		var counts [256]uint64
		span := high - low
		shift := max(bits.Len64(span)-8, 0) & 63
		for word, times := range b.all {
			if word-low <= span {
				counts[uint8((word-low)>>shift)] += times
			}
		}
		part := 0
		for ; place >= counts[part]; part++ {
			place -= counts[part]
		}
		low += uint64(part) << shift
		high = low + min(high-low, 1<<shift-1)
		if counts[part] <= uint64(b.size/16+1) { // a copy makes the next passes short
			return b.within(low, high, counts[part]).at(place)
		}
	}
	return low
}

func (b *numberBag) within(low, high, count uint64) *numberBag {
	found := make([]repeatedNumber, 0, count)
	for word, times := range b.all {
		if word-low <= high-low {
			found = append(found, repeatedNumber{word, times})
		}
	}
	return &numberBag{repeated: found, size: len(found)}
}

// ranked merges the bag with the other numbers of its multiset, which are in order. It returns a function that
// gives the number at a place, and the number of places.
func (b *numberBag) ranked(others []counted) (func(place uint64) Value, uint64) {
	middle := *b
	middle.repeated = slices.Clip(b.repeated)
	var outer []counted
	var below, beyond uint64
	for _, other := range others {
		v := other.decode()
		if word, ok := bagged(&v); ok { // a number in quotes
			middle.repeated = append(middle.repeated, repeatedNumber{word, other.times})
			middle.size++
			continue
		}
		outer, beyond = append(outer, other), beyond+other.times
		if floatOf(&v) < 0 {
			below += other.times
		}
	}
	n := middle.count()
	return func(place uint64) Value {
		switch {
		case place < below:
			return at(outer, place)
		case place < below+n:
			return WholeAsBigint(FloatOf(floatOfOrdered(middle.at(place - below))))
		}
		return at(outer, place-n)
	}, n + beyond
}

// appendBag writes the bag of a multiset if the column has bags. The bytes last only as long as the query:
//
//	repeated numbers (uvarint) | loose numbers (uvarint) | for each repeated: word (8), times (uvarint) | words (8 each)
func (c *column) appendBag(dst []byte, m *multiset) []byte {
	if !c.bags {
		return dst
	}
	if m == nil || m.bag == nil {
		return append(dst, 0, 0)
	}
	b := m.bag
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(len(b.repeated))), uint64(b.size-len(b.repeated)))
	dst = slices.Grow(dst, 8*b.size)
	for _, r := range b.repeated {
		dst = binary.AppendUvarint(binary.LittleEndian.AppendUint64(dst, r.word), r.times)
	}
	for _, chunk := range b.loose {
		for _, word := range chunk {
			dst = binary.LittleEndian.AppendUint64(dst, word)
		}
	}
	return dst
}

// readValues reads a multiset, and then what appendBag has written.
func (c *column) readValues(p []byte) (m *multiset, rest []byte, ok bool) {
	m, p, ok = c.readMultiset(p)
	if !ok || !c.bags {
		return m, p, ok
	}
	in := partialReader{p: p}
	repeated, loose := in.uvarint(), in.uvarint()
	if max(repeated, loose) > uint64(len(p)) {
		return nil, nil, false
	}
	if repeated+loose == 0 {
		return m, in.p, !in.bad
	}
	words := make([]uint64, loose)
	b := &numberBag{loose: [][]uint64{words}, repeated: make([]repeatedNumber, repeated), size: int(repeated + loose)}
	for i := range b.repeated {
		b.repeated[i] = repeatedNumber{in.word(), in.uvarint()}
	}
	for i := range words {
		words[i] = in.word()
	}
	if m == nil {
		m = &multiset{sorted: true}
	}
	m.bag = b
	return m, in.p, !in.bad
}
