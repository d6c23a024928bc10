package windows

import (
	"github.com/gemello/gemello/internal/dev/soak"
)

// seedCount returns how many seeds a randomized test tries: all of them, or a tenth without SOAK=1.
func seedCount(all uint64) uint64 {
	if !soak.On() {
		return max(all/10, 1)
	}
	return all
}
