package storage

import (
	"strings"
	"testing"
)

// A batch that Pebble takes for a large one would leave without its memory.
func TestBatchesOfFullBuildsAreUsedAgain(t *testing.T) {
	l := openMem(t)
	mustCreate(t, l, "a", 1)
	entry := Append{TopicPartition: at("a", 0), Batch: data{values: []string{strings.Repeat("v", maxBuildBytes/4)}}.bytes()}
	var entries []Append
	for range 3 {
		entries = append(entries, Append{TopicPartition: entry.TopicPartition, Batch: append([]byte(nil), entry.Batch...)})
	}
	for _, r := range appendAll(l, entries...) {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	b, _ := l.engine.newBatch()
	defer b.Close()
	if got := cap(b.Repr()); got < maxBuildBytes/2 {
		t.Errorf("the next build begins with %d bytes of memory", got)
	}
	if b.Count() != 0 {
		t.Errorf("it holds %d changes", b.Count())
	}
}
