package memory

import (
	"testing"
	"time"
)

func TestMemoryIsReleasedOnceAfterABurst(t *testing.T) {
	b := newBurstEnd(16 << 30)
	now, allocated := time.Unix(1_800_000_000, 0), int64(0)
	for _, step := range []struct {
		rule             string
		after            time.Duration
		allocates, inUse int64
		want             bool
	}{
		{"the burst goes on", quietPeriod, 2 * leastBurst, 0, false},
		{"a short pause", quietPeriod / 2, 0, 0, false},
		{"the burst has ended", quietPeriod / 2, quietBytes / 2, 0, true},
		{"the node stays quiet", quietPeriod, 0, 0, false},
		{"a small burst", quietPeriod, leastBurst / 2, 0, false},
		{"quiet after a small burst", quietPeriod, 0, 0, false},
		{"another small burst", quietPeriod, leastBurst / 2, 0, false},
		{"little garbage beside a large heap", quietPeriod, 0, 10 * leastBurst, false},
		{"small bursts add up", quietPeriod, 0, 0, true},
	} {
		now, allocated = now.Add(step.after), allocated+step.allocates
		if got := b.reached(now, allocated, step.inUse); got != step.want {
			t.Errorf("%s: reached returned %v", step.rule, got)
		}
	}
}

func TestASmallNodeReleasesTheGarbageOfItsStart(t *testing.T) {
	const garbage, inUse = 20 << 20, 8 << 20
	for total, want := range map[int64]bool{256 << 20: true, 16 << 30: false} {
		b, start := newBurstEnd(total), time.Unix(1_800_000_000, 0)
		b.reached(start, garbage, inUse)
		if got := b.reached(start.Add(quietPeriod), garbage, inUse); got != want {
			t.Errorf("a node with %d bytes: reached returned %v", total, got)
		}
	}
}

func TestCollectionsFollowAGrowingFleet(t *testing.T) {
	var f fleetGrowth
	var allocated int64
	for _, step := range []struct {
		rule        string
		connections int
		allocates   int64
		want        bool
	}{
		{"a small fleet", leastGrowth - 1, leastGarbage, false},
		{"the first step", leastGrowth, 0, true},
		{"little garbage", 2 * leastGrowth, leastGarbage - 1, false},
		{"a large fleet", 26_000, 1, true},
		{"a stable fleet", 26_000, 10 * leastGarbage, false},
		{"the step has grown", 26_999, 0, false},
		{"the larger step", 27_000, 0, true},
		{"the fleet disconnects", 100, leastGarbage, false},
		{"the fleet returns", 100 + leastGrowth, 0, true},
	} {
		allocated += step.allocates
		if got := f.reached(step.connections, allocated); got != step.want {
			t.Errorf("%s: reached returned %v", step.rule, got)
		}
	}
}
