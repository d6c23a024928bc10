package windows

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestSortByTupleAgreesWithAComparisonSort(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for name, tuple := range map[string]func() string{
		"small numbers":  func() string { return string(AppendTuple(nil, BigintOf(rng.Int64N(900)), BigintOf(rng.Int64N(900)))) },
		"signed numbers": func() string { return string(AppendTuple(nil, BigintOf(rng.Int64N(900)-450))) },
		"IDs":            func() string { return fmt.Sprint("device-", rng.IntN(1e6)) },
		"a long prefix":  func() string { return strings.Repeat("x", radixPrefix-1) + fmt.Sprint(rng.IntN(1e3)) },
		"trailing zeros": func() string { return strings.Repeat("\x00", rng.IntN(50)) },
	} {
		items := make([]string, 10*leastRadixSort)
		for i := range items {
			items[i] = tuple()
		}
		want := slices.Sorted(slices.Values(items))
		if sortByTuple(items, func(s string) string { return s }); !slices.Equal(items, want) {
			t.Errorf("%s: the order is wrong", name)
		}
	}
}
