package pipelines

import (
	"flag"
	"testing"
)

var seedPercent = flag.Uint64("seed-percent", 50, "share of its seeds that each randomized test tries; use 100 or more after changing an operator")

// variantSeeds is how many seeds it takes to reach every variant that a test derives from the
// seed, such as the number of partitions.
const variantSeeds = 8

// seedCount returns how many of its seeds a randomized test tries: -seed-percent of them, but
// always enough for all variants, or a tenth with -short.
func seedCount(all uint64) uint64 {
	if testing.Short() {
		return max(all/10, 1)
	}
	return max(*seedPercent*all/100, min(all, variantSeeds))
}
