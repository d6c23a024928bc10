package pipelines

import (
	"flag"

	"github.com/gemello/gemello/internal/soak"
)

var seedPercent = flag.Uint64("seed-percent", 50, "share of its seeds that each randomized test tries; use 100 or more after changing an operator")

// variantSeeds is how many seeds it takes to reach every variant that a test derives from the
// seed, such as the number of partitions.
const variantSeeds = 8

// seedCount returns how many of its seeds a randomized test tries: -seed-percent of them, but
// always enough for all variants, or a tenth without SOAK=1.
func seedCount(all uint64) uint64 {
	if !soak.On() {
		return max(all/10, 1)
	}
	return max(*seedPercent*all/100, min(all, variantSeeds))
}
