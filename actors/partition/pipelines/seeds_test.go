package pipelines

import (
	"flag"
	"fmt"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
)

var seedPercent = flag.Uint64("seed-percent", 50, "share of its seeds that each randomized test tries; use 100 or more after changing an operator")

// variantSeeds is how many seeds it takes to reach every variant that a test derives from the
// seed, such as the number of partitions.
const variantSeeds = 8

// seedCount returns how many of its seeds a randomized test tries: a tenth, or -seed-percent of them
// with SOAK=1, but enough for all variants.
func seedCount(all uint64) uint64 {
	if !soak.On() {
		return max(all/10, min(all, variantSeeds))
	}
	return max(*seedPercent*all/100, min(all, variantSeeds))
}

// trySeeds runs a subtest for each of seedCount(all) seeds. A tenth of all seeds count as quick.
func trySeeds(t *testing.T, all uint64, test func(t *testing.T, seed uint64)) {
	runSeeds(t, max(all/10, 1), seedCount(all), test)
}

// runSeeds runs a subtest for each of count seeds. With -short, it skips those after the quick ones.
func runSeeds(t *testing.T, quick, count uint64, test func(t *testing.T, seed uint64)) {
	for seed := range count {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			if testing.Short() && seed >= quick {
				t.Skip("slow: runs in make test-all")
			}
			test(t, seed)
		})
	}
}
