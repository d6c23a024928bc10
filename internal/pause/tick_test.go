package pause

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestJobsTickTogetherWheneverTheyStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, period := range []time.Duration{250 * time.Millisecond, time.Second, 3 * time.Second, time.Hour} {
			For(t.Context(), 137*time.Millisecond)
			start := time.Now()
			<-NextTick(period)
			first := time.Now()
			if wait := first.Sub(start); wait <= max(0, period-time.Second) || wait > period {
				t.Errorf("the first wait for a period of %v took %v", period, wait)
			}
			if at := time.Duration(first.Nanosecond()); (at-tickOffset)%min(period, time.Second) != 0 {
				t.Errorf("a period of %v ticks %v after a whole second", period, at)
			}
			For(t.Context(), 7*time.Millisecond) // the job's work
			if !Tick(t.Context(), period) || time.Since(first) != period {
				t.Errorf("the ticks of a period of %v are %v apart", period, time.Since(first))
			}
		}
	})
}
