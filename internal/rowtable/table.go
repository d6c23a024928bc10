package rowtable

import (
	"hash/maphash"
	"iter"
	"math"
	"strings"
)

// Table maps string keys to rows. A row has a fixed-size value, and a text for whatever varies in
// length. The zero value is an empty table. A Table is not safe for concurrent use.
//
// A table consists of three arrays:
//
//   - rows has no gaps. Deleting a row moves the last row into its place.
//   - buckets has the first row of each hash chain. Rows refer to each other by number.
//   - arena has the key and the text of each row, one after the other.
//
// The arena only grows, and a full arena is copied to a new one without the deleted bytes. So the strings
// that a table returns never change. They share the arena's memory, however, so clone them to keep them
// for long. A pointer to a value is valid until the next Put or Delete.
//
// The order of the rows depends only on the sequence of calls, and not on the hash function's seed.
type Table[V any] struct {
	rows    []row[V]
	buckets []rowNumber // a power of two, and at least as many as rows
	arena   *strings.Builder
	used    int // bytes of the arena that belong to rows
}

// rowNumber is an index into Table.rows plus one. Zero means no row.
type rowNumber uint32

type row[V any] struct {
	value            V
	next             rowNumber
	hash             uint32
	start, text, end uint32 // in the arena; the key lies between start and text
}

// seed keeps clients from choosing device IDs that all fall into one chain.
var seed = maphash.MakeSeed()

const minBuckets = 8

// Len returns the number of rows.
func (t *Table[V]) Len() int { return len(t.rows) }

// Get returns the value of a key, or nil.
func (t *Table[V]) Get(key string) *V {
	if r := t.find(key); r != nil {
		return &r.value
	}
	return nil
}

// Lookup is like Get, but also returns the row's text.
func (t *Table[V]) Lookup(key string) (*V, string) {
	if r := t.find(key); r != nil {
		return &r.value, t.arena.String()[r.text:r.end]
	}
	return nil, ""
}

// Put adds or replaces a row. It copies the key and the text.
func (t *Table[V]) Put(key string, value V, text string) *V {
	r := t.find(key)
	if r == nil {
		r = t.add(key)
	} else if t.arena.String()[r.text:r.end] == text {
		r.value = value
		return &r.value
	}
	t.used -= int(r.end - r.start)
	r.value, r.start, r.text, r.end = value, 0, 0, 0
	size := len(key) + len(text)
	if t.arena == nil || t.arena.Len()+size > t.arena.Cap() {
		t.repack(size + t.used/4)
	}
	r.start = uint32(t.arena.Len())
	r.text, r.end = r.start+uint32(len(key)), r.start+uint32(size)
	t.arena.WriteString(key)
	t.arena.WriteString(text)
	t.used += size
	return &r.value
}

// Delete removes the row of a key, if there is one.
func (t *Table[V]) Delete(key string) {
	r := t.find(key)
	if r == nil {
		return
	}
	t.used -= int(r.end - r.start)
	link := t.linkTo(r)
	number := *link
	*link = r.next
	last := &t.rows[len(t.rows)-1]
	if last != r {
		*t.linkTo(last), *r = number, *last
	}
	*last = row[V]{}
	t.rows = t.rows[:len(t.rows)-1]
	switch n := len(t.rows); {
	case n == 0:
		*t = Table[V]{}
	case n < len(t.buckets)/8 && len(t.buckets) > minBuckets:
		t.rows = append(make([]row[V], 0, n+n/4), t.rows...)
		t.rehash(max(minBuckets, len(t.buckets)/4))
		t.repack(t.used / 4)
	}
}

// All yields the keys and values, newest row first. The loop's body may delete the current row, but
// must not add or delete others.
func (t *Table[V]) All() iter.Seq2[string, *V] {
	return func(yield func(string, *V) bool) {
		for i := len(t.rows) - 1; i >= 0; i-- {
			if r := &t.rows[i]; !yield(t.arena.String()[r.start:r.text], &r.value) {
				return
			}
		}
	}
}

func hashOf(key string) uint32 { return uint32(maphash.String(seed, key)) }

func (t *Table[V]) bucket(hash uint32) *rowNumber { return &t.buckets[int(hash)&(len(t.buckets)-1)] }

func (t *Table[V]) find(key string) *row[V] {
	if len(t.rows) == 0 {
		return nil
	}
	hash := hashOf(key)
	for n := *t.bucket(hash); n != 0; n = t.rows[n-1].next {
		if r := &t.rows[n-1]; r.hash == hash && t.arena.String()[r.start:r.text] == key {
			return r
		}
	}
	return nil
}

// linkTo returns the place in a chain that has the number of a row.
func (t *Table[V]) linkTo(r *row[V]) *rowNumber {
	link := t.bucket(r.hash)
	for &t.rows[*link-1] != r {
		link = &t.rows[*link-1].next
	}
	return link
}

// add appends a row whose key is not in the arena yet.
func (t *Table[V]) add(key string) *row[V] {
	n := len(t.rows)
	if n == len(t.buckets) {
		t.rehash(max(minBuckets, 2*n))
	}
	if n == cap(t.rows) { // append would double a small array, and a node has thousands of small tables
		t.rows = append(make([]row[V], 0, n+n/4+1), t.rows...)
	}
	hash := hashOf(key)
	first := t.bucket(hash)
	t.rows = append(t.rows, row[V]{next: *first, hash: hash})
	*first = rowNumber(n + 1)
	return &t.rows[n]
}

func (t *Table[V]) rehash(buckets int) {
	t.buckets = make([]rowNumber, buckets)
	for i := range t.rows {
		first := t.bucket(t.rows[i].hash)
		t.rows[i].next, *first = *first, rowNumber(i+1)
	}
}

// repack copies the keys and texts to a new arena with room for spare more bytes.
func (t *Table[V]) repack(spare int) {
	if uint64(t.used+spare) > math.MaxUint32/2 {
		panic("rowtable: the keys and texts of one table exceed 2 GiB")
	}
	packed := new(strings.Builder)
	packed.Grow(t.used + spare)
	for i := range t.rows {
		r, start := &t.rows[i], uint32(packed.Len())
		if r.end > r.start {
			packed.WriteString(t.arena.String()[r.start:r.end])
		}
		r.start, r.text, r.end = start, start+r.text-r.start, start+r.end-r.start
	}
	t.arena = packed
}
