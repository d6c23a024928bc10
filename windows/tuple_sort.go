package windows

import (
	"slices"
	"strings"
)

const (
	// leastRadixSort is the number of items below which comparing them is faster.
	leastRadixSort = 128
	// radixPrefix is how many leading bytes of each tuple the radix sort examines.
	radixPrefix = 32
)

// sortByTuple sorts items by the bytes of their tuples.
//
// A comparison sort reads two tuples from anywhere in memory n log n times, although the tuples of
// one query mostly differ in the same few bytes: the low bytes of a number, or the end of an ID. So
// the first four bytes that vary make a digest, the digests are sorted by radix, and only the items
// with equal digests are compared. That takes 16 temporary bytes for each item.
func sortByTuple[T any](items []T, tuple func(T) string) {
	compare := func(a, b T) int { return strings.Compare(tuple(a), tuple(b)) }
	if len(items) < leastRadixSort {
		slices.SortFunc(items, compare)
		return
	}
	positions := varyingBytes(items, tuple)
	order := make([]sortEntry, len(items))
	for i, item := range items {
		t, digest := tuple(item), uint32(0)
		for _, at := range positions {
			if digest <<= 8; at < len(t) {
				digest |= uint32(t[at])
			}
		}
		order[i] = sortEntry{digest, uint32(i)}
	}
	order = radixSort(order, len(positions))
	for i := range order { // follow each cycle of the permutation
		first, to := items[i], i
		for int(order[to].from) != i {
			from := int(order[to].from)
			items[to], order[to].from = items[from], uint32(to)
			to = from
		}
		items[to], order[to].from = first, uint32(to)
	}
	for from, to := 0, 1; from < len(order); to++ {
		if to == len(order) || order[to].digest != order[from].digest {
			if to-from > 1 {
				slices.SortFunc(items[from:to], compare)
			}
			from = to
		}
	}
}

// sortEntry is the digest of an item, and the item's place before the sort.
type sortEntry struct{ digest, from uint32 }

// varyingBytes returns the first positions, at most four, at which any two tuples differ. Bytes
// beyond the end of a tuple count as zero.
func varyingBytes[T any](items []T, tuple func(T) string) (positions []int) {
	var first [radixPrefix]byte
	var differs [radixPrefix / 8]uint64
	copy(first[:], tuple(items[0]))
	for _, item := range items {
		var padded [radixPrefix]byte
		copy(padded[:], tuple(item))
		for i := range differs {
			differs[i] |= bigEndian(padded[8*i:]) ^ bigEndian(first[8*i:])
		}
	}
	for at := 0; at < radixPrefix && len(positions) < 4; at++ {
		if byte(differs[at/8]>>(56-at%8*8)) != 0 {
			positions = append(positions, at)
		}
	}
	return positions
}

// radixSort returns entries in the order of their digests, which have so many bytes.
func radixSort(entries []sortEntry, bytes int) []sortEntry {
	spare := make([]sortEntry, len(entries))
	for shift := 0; shift < 8*bytes; shift += 8 {
		var next [256]uint32
		for _, e := range entries {
			next[byte(e.digest>>shift)]++
		}
		sum := uint32(0)
		for digit, count := range next {
			next[digit], sum = sum, sum+count
		}
		for _, e := range entries {
			at := &next[byte(e.digest>>shift)]
			spare[*at] = e
			*at++
		}
		entries, spare = spare, entries
	}
	return entries
}
