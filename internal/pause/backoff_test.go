package pause

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestDelaysVaryBelowALimitThatDoubles(t *testing.T) {
	usual := Backoff{First: time.Second, Max: 5 * time.Second}
	for _, c := range []struct {
		backoff  Backoff
		failures int
		limit    time.Duration
	}{
		{usual, 0, time.Second},
		{usual, 1, time.Second},
		{usual, 2, 2 * time.Second},
		{usual, 3, 4 * time.Second},
		{usual, 4, 5 * time.Second},
		{usual, 35, 5 * time.Second},
		{usual, math.MaxInt, 5 * time.Second},
		{Backoff{First: time.Minute, Max: time.Second}, 1, time.Second},
		{Backoff{First: time.Hour, Max: math.MaxInt64}, 40, math.MaxInt64},
		{Backoff{First: 1, Max: 1}, 1, 1},
		{Backoff{First: -time.Second}, 1, 0},
		{Backoff{}, 3, 0},
	} {
		seen := map[time.Duration]bool{}
		for range 100 {
			delay := c.backoff.Delay(c.failures)
			if delay < c.limit/2 || delay > c.limit {
				t.Fatalf("%+v: the delay is %v", c, delay)
			}
			seen[delay] = true
		}
		if c.limit >= time.Second && len(seen) == 1 {
			t.Errorf("%+v: all delays are equal", c)
		}
	}
}

func TestABackoffCountsFailuresUntilItIsReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		retry := Backoff{First: time.Second, Max: time.Hour}
		for range 2 {
			for limit := time.Second; limit < time.Minute; limit *= 2 {
				start := time.Now()
				alive := retry.Wait(ctx)
				if took := time.Since(start); !alive || took < limit/2 || took > limit {
					t.Errorf("a wait of at most %v returned %t after %v", limit, alive, took)
				}
			}
			retry.Reset()
		}
		cancel()
		if retry.Wait(ctx) {
			t.Error("a wait outlasted its context")
		}
	})
}
