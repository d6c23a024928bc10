package pipelines

import (
	"math/rand/v2"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// This file lends the rig to series_test.go. That test is in the external test package, because it
// also runs packages that import this package.

// SeedCount is seedCount.
func SeedCount(all uint64) uint64 { return seedCount(all) }

// RunWithFaults runs a pipeline over the partitions of the source s, with idle ticks at random places
// and at the time end. It returns the rows of the output o, and any dead letters and late records. The
// seed chooses among sceneFaults.
func RunWithFaults(t *testing.T, seed uint64, d Definition, records [][]partition.Record, end windows.Tick) []string {
	t.Helper()
	s := &scene{r: rand.New(rand.NewPCG(seed, 36)), partitions: len(records), sources: []string{"s"}}
	f := sceneFaults[seed%uint64(len(sceneFaults))]
	t.Logf("faults: %+v", f)
	return s.runSteps(t, d, func(_ string, of int) (steps []step) {
		for _, record := range records[of] {
			if s.r.IntN(8) == 0 {
				steps = append(steps, step{tick: record.Arrival - windows.Millisecond})
			}
			steps = append(steps, step{record: &record})
		}
		return append(steps, step{tick: end})
	}, f)
}
