package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

func TestMergedRankingsAreAPrefixOfTheSortedRows(t *testing.T) {
	large := make([]byte, maxPageBytes)
	for seed := range uint64(300) {
		g := rand.New(rand.NewPCG(seed, 3))
		limit := 1 + g.IntN(12)
		parts := []*ranking{{limit: limit}, {limit: limit}, {limit: limit}}
		n := 1 + g.IntN(30)
		for _, i := range g.Perm(n) {
			parts[g.IntN(3)].add(rankedRow{fmt.Appendf(nil, "%02d", i), large[:g.IntN(len(large))*int(seed%2)]})
		}
		all := ranking{limit: limit}
		for _, part := range parts {
			all.merge(part)
		}
		for i, row := range all.rows {
			if string(row.Key) != fmt.Sprintf("%02d", i) {
				t.Fatalf("seed %d: row %d has the key %s", seed, i, row.Key)
			}
		}
		if got := len(all.rows); got == 0 || seed%2 == 0 && got != min(n, limit) || (all.below != nil) != (got < n) || all.bytes > maxPageBytes {
			t.Fatalf("seed %d: %d of %d rows in %d bytes, below %q", seed, got, n, all.bytes, all.below)
		}
	}
}

func TestChangesOfAWaitingRowAreMerged(t *testing.T) {
	m := newEventMerger(nil)
	var queue []query.Event
	push := func(kind query.EventKind, id, row string) {
		rest, _ := m.merge(queue, []query.Event{{Kind: kind, Ref: device.Ref{Device: id}, Row: []byte(row)}})
		queue = append(queue, rest...)
	}
	want := func(events ...string) {
		t.Helper()
		var got []string
		for _, e := range queue {
			got = append(got, fmt.Sprintf("%s %s%s", e.Kind, e.Ref, e.Row))
		}
		if !slices.Equal(got, events) {
			t.Errorf("got %q, want %q", got, events)
		}
		queue = nil
		m.taken(true)
	}
	push(query.Added, "a", "1")
	push(query.Changed, "b", "1")
	push(query.Changed, "a", "2")
	push(query.Removed, "b", "")
	push(query.Added, "b", "2")
	push(query.Changed, "b", "3")
	want("added a2", "changed b1", "removed b", "added b3")
	push(query.Changed, "b", "4")
	push(query.Changed, "a", "3")
	want("changed b4", "changed a3")
}
