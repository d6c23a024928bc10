package fleet

import (
	"testing"
	"time"
)

func TestAPaceKeepsItsRateWhateverTheRoundTrip(t *testing.T) {
	const seconds = 10
	for _, rate := range []int{1, 10, 5000} {
		for _, trip := range []time.Duration{time.Millisecond, 300 * time.Millisecond} {
			var p pace
			start, made := time.Unix(1000, 0), 0
			now := start
			for now.Sub(start) < seconds*time.Second {
				offers, wait := p.allow(now, rate)
				p.spend(int64(offers), rate)
				if made += offers; float64(made-1) > now.Sub(start).Seconds()*float64(rate)+1e-6 {
					t.Fatalf("rate %d: %d offers after %s", rate, made, now.Sub(start))
				}
				now = now.Add(max(wait, trip))
			}
			if made < rate*(seconds-1) {
				t.Errorf("rate %d with round trips of %s: only %d offers in %d seconds", rate, trip, made, seconds)
			}
			p.rest()
			if offers, _ := p.allow(now.Add(time.Hour), rate); offers != 1 {
				t.Errorf("rate %d: a burst of %d offers after a rest", rate, offers)
			}
		}
	}
}
