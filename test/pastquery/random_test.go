package pastquery

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/sql/past"
)

var kinds = []struct {
	name string
	make func(*model) query
}{
	{"projection", (*model).projection}, {"total", (*model).total}, {"groups", (*model).groups}, {"hopping", (*model).hopping},
	{"total over windows", (*model).totalOverWindows}, {"sessions", (*model).sessions}, {"sliding", (*model).sliding},
	{"lag", (*model).lag}, {"join", (*model).join}, {"union", (*model).union},
}

func TestRandomQueriesGiveTheRowsOfTheModel(t *testing.T) {
	seeds := 24
	if soak.On() {
		seeds = 2000
	}
	rows, spilled, scratch := map[string]int{}, 0, t.TempDir()
	for seed := range seeds {
		m := &model{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
		records := 20 + m.IntN(200)
		if seed%12 == 0 {
			records = 1500 // too many to sort within the smallest memory
		}
		m.devices = 1 + m.IntN(12)
		all := sources{"devices": newSource(t, m.Rand, records, m.devices, true), "replies": newSource(t, m.Rand, records/2, 3, true)}
		o := past.Options{Reader: all, From: start + 500*(m.Int64N(12)-4), To: start + 500*(10+m.Int64N(int64(records))), ScratchDir: scratch}
		outside := func(e event) bool { return e.arrival < o.From || e.arrival >= o.To }
		m.stored, m.first, m.last = slices.Clone(all["devices"].events), o.From, o.To
		m.events, m.replies = slices.DeleteFunc(all["devices"].events, outside), slices.DeleteFunc(all["replies"].events, outside)
		for _, kind := range kinds {
			q := kind.make(m)
			o.Workers, o.MaxMemory = 1+m.IntN(4), pick[int64](m, 256<<10, 256<<10, 4<<20, 0)
			got, stats, err := run(t, q.text, o)
			if _, tooLarge := errors.AsType[*past.MemoryError](err); tooLarge && o.MaxMemory != 0 {
				o.MaxMemory = 0
				got, stats, err = run(t, q.text, o)
			}
			if d := difference(got, q.rows, q.ordered); err != nil || d != "" {
				t.Errorf("seed %d, %d bytes: %s\n%s: %v", seed, o.MaxMemory, q.text, d, err)
			}
			if rows[kind.name] += len(got); stats.SpilledBytes > 0 {
				spilled++
			}
		}
		if t.Failed() {
			return
		}
	}
	for _, kind := range kinds {
		if rows[kind.name] < seeds {
			t.Errorf("the queries of the kind %s returned only %d rows", kind.name, rows[kind.name])
		}
	}
	if spilled == 0 {
		t.Error("no query sorted on disk")
	}
}

func TestTheComparisonNoticesEachKindOfDifference(t *testing.T) {
	want := [][]any{{"a", float64(start)}, {"b", nil}}
	for name, got := range map[string][][]any{
		"lost": want[:1], "repeated": {want[0], want[1], want[1]}, "swapped": {want[1], want[0]},
		"a millisecond later": {{"a", float64(start + 1)}, want[1]}, "zero for NULL": {want[0], {"b", 0.0}},
	} {
		if difference(got, want, true) == "" {
			t.Errorf("no difference: %s", name)
		}
	}
}
