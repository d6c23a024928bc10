package pipelines

import (
	"flag"
	"testing"
)

var seedPercent = flag.Uint64("seed-percent", 50, "share of its seeds that each randomized test tries; use 100 or more after changing an operator")

// seedCount returns how many of its seeds a randomized test tries: -seed-percent of them, rounded
// up, or a tenth with -short.
func seedCount(all uint64) uint64 {
	if testing.Short() {
		return max(all/10, 1)
	}
	return (*seedPercent*all + 99) / 100
}
