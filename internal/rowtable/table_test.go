package rowtable

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
)

type modelRow struct {
	value int
	text  string
}

func TestATableBehavesLikeAMap(t *testing.T) {
	for seed := range uint64(10) {
		g := rand.New(rand.NewPCG(seed, 0))
		var table Table[int]
		model, returned := map[string]modelRow{}, map[string]string{}
		for step := range 6000 {
			key := strings.TrimPrefix(fmt.Sprint(g.IntN(600)), "0") // includes the empty key
			puts := []int{9, 5, 0}[step/1000%3]                     // the table grows, changes and shrinks
			if g.IntN(10) < puts {
				model[key] = modelRow{step, strings.Repeat(key, g.IntN(3))}
				table.Put(key, step, model[key].text)
			} else {
				delete(model, key)
				table.Delete(key)
			}
			key = fmt.Sprint(g.IntN(600))
			want, exists := model[key]
			value, text := table.Lookup(key)
			if exists != (value != nil) || exists && (modelRow{*value, text}) != want || table.Len() != len(model) {
				t.Fatalf("seed %d, step %d: key %q has %v and %q in %d rows, want %v in %d", seed, step, key, value, text, table.Len(), want, len(model))
			}
			returned[strings.Clone(text)] = text
		}
		for want, got := range returned {
			if got != want {
				t.Fatalf("seed %d: the returned text %q has changed to %q", seed, want, got)
			}
		}
	}
}

func TestALoopMayDeleteItsCurrentRow(t *testing.T) {
	var table Table[int]
	want, seen := map[string]int{}, map[string]int{}
	for i := range 1000 {
		table.Put(fmt.Sprint(i), i, "")
		want[fmt.Sprint(i)] = i
	}
	for key, value := range table.All() {
		if seen[key] += *value; *value%100 != 0 {
			table.Delete(key)
		}
	}
	if !maps.Equal(seen, want) || table.Len() != 10 || *table.Get("300") != 300 {
		t.Errorf("the loop has seen %d rows and left %d, want each of 1000 once and 10", len(seen), table.Len())
	}
	if cap(table.rows) > 100 || table.arena.Cap() > 300 {
		t.Errorf("10 rows keep room for %d rows and %d bytes", cap(table.rows), table.arena.Cap())
	}
}

func TestPackedStringsShareObjects(t *testing.T) {
	ids, kept := make([]string, 1000), make([]string, 1000)
	for i := range ids {
		ids[i] = fmt.Sprintf("device-%013d", i)
	}
	var packed Strings
	objects := testing.AllocsPerRun(1, func() {
		for i, id := range ids {
			kept[i] = packed.Clone(id)
		}
	})
	if objects > 50 || strings.Join(kept, ",") != strings.Join(ids, ",") {
		t.Errorf("1000 IDs take %v objects, or have changed", objects)
	}
}
