package host

import (
	"testing"

	"github.com/gemello/gemello/persistence/recovery"
)

// A copy applies a checkpoint when all journal entries up to it have come.
func TestNewsOfACore(t *testing.T) {
	entries := func(from, to uint64) []byte {
		var list []recovery.JournalEntry
		for seq := from; seq <= to; seq++ {
			list = append(list, recovery.JournalEntry{Seq: seq, Position: int64(10 * seq), Kind: recovery.JournalIdleAdvance})
		}
		return recovery.AppendJournal(nil, list)
	}
	for _, tt := range []struct {
		name       string
		journal    [][]byte
		checkpoint *recovery.Checkpoint
		applied    uint64
		reached    bool
		positions  []int64
		gap        bool
	}{
		{name: "nothing was committed"},
		{name: "without a journal", checkpoint: &recovery.Checkpoint{JournalSeq: 3}, applied: 3, reached: true},
		{name: "all have come", journal: [][]byte{entries(3, 4), entries(5, 6)}, checkpoint: &recovery.Checkpoint{JournalSeq: 5}, applied: 3, reached: true, positions: []int64{40, 50}},
		{name: "the last is on its way", journal: [][]byte{entries(3, 4)}, checkpoint: &recovery.Checkpoint{JournalSeq: 5}, applied: 3},
		{name: "one is missing", journal: [][]byte{entries(5, 6)}, checkpoint: &recovery.Checkpoint{JournalSeq: 5}, applied: 3, gap: true},
	} {
		h := &Host{Options: Options{Name: "core"}, news: news{changed: make(chan struct{}, 1)}}
		g := &Group{byName: map[string]*Host{h.Name: h}}
		if err := g.Journaled("core", entries(1, 9)); err != nil || len(h.news.entries) > 0 {
			t.Errorf("%s: %d entries are kept for no copy, %v", tt.name, len(h.news.entries), err)
		}
		h.news.begin()
		for _, record := range tt.journal {
			if err := g.Journaled("core", record); err != nil {
				t.Fatal(err)
			}
		}
		if tt.checkpoint != nil {
			g.Committed("core", tt.checkpoint)
		}
		c, got, ok := h.news.next(tt.applied)
		if ok == tt.gap || ok && (c != nil) != tt.reached || len(got) != len(tt.positions) {
			t.Errorf("%s: checkpoint %v with entries %v, %v", tt.name, c, got, ok)
			continue
		}
		for i, e := range got {
			if e.Position != tt.positions[i] {
				t.Errorf("%s: entry %d is at %d, want %d", tt.name, i, e.Position, tt.positions[i])
			}
		}
	}
}
