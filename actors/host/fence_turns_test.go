package host

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestFencesTakeTurnsButASlowFenceLosesItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns, began := make(fenceTurns, 1), time.Now()
		take := func(want time.Duration) (end func()) {
			t.Helper()
			end, err := turns.take(t.Context())
			if err != nil || time.Since(began) != want {
				t.Fatalf("the turn came after %s with the error %v, want it after %s", time.Since(began), err, want)
			}
			return end
		}
		take(0)()
		endSlow := take(0)
		defer take(fenceTurn)()
		endSlow() // must not free the next fence's turn
		ctx, cancel := context.WithTimeout(t.Context(), fenceTurn/2)
		defer cancel()
		if _, err := turns.take(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a fence beyond the limit got %v", err)
		}
	})
}
