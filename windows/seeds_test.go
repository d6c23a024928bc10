package windows

import "testing"

// seedCount returns how many seeds a randomized test tries: all of them, or a tenth with -short.
func seedCount(all uint64) uint64 {
	if testing.Short() {
		return max(all/10, 1)
	}
	return all
}
