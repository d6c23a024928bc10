package turns

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestACallerWaitsOnlyForItsOwnKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var polls ByKey
		take := func(key string, wantTurn bool) func() {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			done, err := polls.Take(ctx, key)
			if (err == nil) != wantTurn {
				t.Fatalf("the turn of %s: %v", key, err)
			}
			return done
		}
		first := take("greedy", true)
		take("greedy", false)
		take("other", true)()
		time.AfterFunc(time.Second, first)
		take("greedy", true)()
		synctest.Wait()
		if len(polls.keys) != 0 {
			t.Errorf("%d keys are left", len(polls.keys))
		}
	})
}
