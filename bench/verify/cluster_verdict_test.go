package verify

import (
	"strings"
	"testing"
	"time"
)

func TestTheLastLineSaysWhatWasFoundAndHowLongItTook(t *testing.T) {
	v := &ClusterVerdict{Nodes: 3, Incidents: map[Incident]int{Kill: 2, Cut: 1}, Silence: []time.Duration{time.Second, 2 * time.Second}}
	v.Rounds = 3
	for i := range 100 {
		v.TakeOvers = append(v.TakeOvers, time.Duration(100-i)*time.Millisecond)
	}
	for _, part := range []string{"PASSED: 3 rounds with 3 nodes", "(2 kill, 1 cut)", "take-over p50 51ms, p99 100ms, max 100ms", "longest gap in results 2.0s", "0 lost, 0 doubled, 0 wrong, 0 outdated"} {
		if !strings.Contains(v.String(), part) {
			t.Errorf("no %q in %s", part, v)
		}
	}
	v.find(&v.Outdated, "an outdated answer")
	if !strings.HasPrefix(v.String(), "FAILED") || !strings.HasSuffix(v.String(), "1 outdated") {
		t.Error(v)
	}
}

func TestAcknowledgementsAreCountedByTime(t *testing.T) {
	a := &acknowledgements{}
	if a.within(0.99) != 0 {
		t.Error("a time without messages")
	}
	for i := range 200 {
		a.add(time.Duration(i) * time.Millisecond)
	}
	a.add(time.Hour)
	if got := a.within(0.5); got != 101*time.Millisecond {
		t.Errorf("half of them came within %s", got)
	}
}
