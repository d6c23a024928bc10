package syncwait

import (
	"testing"
	"time"
)

func TestOnlyFrequentReadsAtTheEndAreDelayed(t *testing.T) {
	for _, c := range []struct {
		name      string
		wait, gap time.Duration
		atEnd     bool
		want      int // reads per second
	}{
		{"a steady producer", testWait, ms, true, 150},
		{"messages that shared a sync", testWait, 10 * ms, true, 100},
		{"a reader that is behind", testWait, ms, false, 1000},
		{"no wait", 0, ms, true, 1000},
	} {
		r, start, reads := Reads{Wait: c.wait}, time.Unix(1, 0), 0
		for now := start; now.Sub(start) < time.Second; reads++ {
			r.Done(c.atEnd, now)
			now = now.Add(max(c.gap, r.Delay(now)))
		}
		if reads != c.want {
			t.Errorf("%s: %d reads, want %d", c.name, reads, c.want)
		}
	}
}
