package pipelines

import (
	"flag"
	"testing"

	"github.com/gemello/gemello/internal/soak"
)

var seedPercent = flag.Uint64("seed-percent", 50, "share of its seeds that each randomized test tries; use 100 or more after changing an operator")

// variantSeeds is how many seeds it takes to reach every variant that a test derives from the
// seed, such as the number of partitions.
const variantSeeds = 8

// seedCount returns how many of its seeds a randomized test tries: a tenth with -short,
// otherwise also enough for all variants, and -seed-percent of them with SOAK=1.
func seedCount(all uint64) uint64 {
	if testing.Short() {
		return max(all/10, 1)
	}
	if !soak.On() {
		return max(all/10, min(all, variantSeeds))
	}
	return max(*seedPercent*all/100, min(all, variantSeeds))
}
