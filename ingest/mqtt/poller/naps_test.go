package poller

import (
	"testing"
	"time"
)

func TestNapsNeedAHeldSyncAndFrequentEvents(t *testing.T) {
	for _, tt := range []struct {
		rule      string
		perSecond int
		held      time.Duration // from now; 0: nothing is held
		want      time.Duration
	}{
		{"nothing is held", 2000, 0, 0},
		{"a long hold", 2000, 20 * time.Millisecond, maxNap},
		{"a nap ends before the hold", 2000, 3 * time.Millisecond, 3*time.Millisecond - napMargin},
		{"the hold is about to end", 2000, napMargin, 0},
		{"the hold has ended", 2000, -time.Millisecond, 0},
		{"a nap would collect too little", 100, 20 * time.Millisecond, 0},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			now := time.Unix(1_800_000_000, 0)
			n := naps{since: now.Add(-time.Second), heldUntil: func() time.Time {
				if tt.held == 0 {
					return time.Time{}
				}
				return now.Add(tt.held)
			}}
			n.count(tt.perSecond)
			if got := n.length(now); got != tt.want {
				t.Errorf("nap of %v, want %v", got, tt.want)
			}
		})
	}
}
