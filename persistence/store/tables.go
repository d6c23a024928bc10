package store

import (
	"bytes"
	"slices"
)

const (
	// A run has at least minRunBytes, so that its tables are worth their syncs.
	minRunBytes = 512 << 10
	// maxRunBytes bounds a table, which stays on disk until all of its keys have expired.
	maxRunBytes = 32 << 20
	// The values of a run have at least minRunValue bytes on average.
	minRunValue = 2 << 10
	// runBlockBytes is the block size in the table of a run, which is mostly read in order.
	runBlockBytes = 16 << 10
)

// table is the content of one file of a flush.
type table struct {
	head, points []point
	ranges       []span
	run          bool
}

// divide cuts the sorted changes of a flush into tables that do not overlap.
//
// Most bytes of a large state are in runs: long values whose keys differ only in a final 8-byte
// number, which a queue appends and never changes. A table that holds only a run overlaps nothing in
// the store, so Pebble puts it into the lowest level, and compactions rarely copy it. One table
// for the whole flush would span all keys of the store, and would be copied once for each level.
//
// The first and the last point of a run stay with the other changes, because a queue writes its
// newest value again with the next flush.
func divide(head, points []point, ranges []span) []table {
	tables := []table{{head: head, points: points, ranges: ranges}}
	for from := 0; from < len(points); {
		to, size := from, 0
		for ; to < len(points) && size < maxRunBytes && sameQueue(points[from].key, points[to].key); to++ {
			size += len(points[to].value) + points[to].onDisk.length
		}
		if n := to - from; n > 2 && size >= max(minRunBytes, n*minRunValue) {
			run := tables[len(tables)-1].cut(len(points) - (from + 1))
			rest := run.cut(len(points) - (to - 1))
			run.run = true
			tables = append(tables, run, rest)
		}
		from = to
	}
	return tables
}

func sameQueue(a, b []byte) bool {
	prefix := max(len(a)-8, 0)
	return len(a) == len(b) && bytes.Equal(a[:prefix], b[:prefix])
}

// cut moves the last n points, and the deletes from the first of their keys on, to a new table.
func (t *table) cut(n int) (rest table) {
	at := len(t.points) - n
	t.points, rest.points = t.points[:at], t.points[at:]
	key := rest.points[0].key
	i := slices.IndexFunc(t.ranges, func(r span) bool { return less(key, r.hi) })
	if i < 0 {
		return rest
	}
	t.ranges, rest.ranges = t.ranges[:i:i], t.ranges[i:]
	if r := &rest.ranges[0]; less(r.lo, key) {
		t.ranges, r.lo = append(t.ranges, span{lo: r.lo, hi: key}), key
	}
	return rest
}
