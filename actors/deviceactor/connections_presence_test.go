package deviceactor

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
)

func TestAConnectionRecordIsRepeatedWithGrowingPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r presenceRetries
		var pauses []float64
		last, written := time.Now(), make(chan struct{})
		r.repeat(t.Context(), 1, func(done func(error)) {
			pauses, last = append(pauses, time.Since(last).Seconds()), time.Now()
			if len(pauses) < 8 {
				done(device.ErrUnavailable)
				return
			}
			done(nil)
			close(written)
		})
		<-written
		within := func(pause, limit float64) bool { return limit/2 <= pause && pause <= limit }
		if want := []float64{1, 2, 4, 8, 16, 32, 60, 60}; !slices.EqualFunc(pauses, want, within) || r.waiting.Load() != 0 {
			t.Errorf("paused for %v seconds, want between half and all of %v; %d records still wait", pauses, want, r.waiting.Load())
		}
	})
}

func TestRepeatedConnectionRecordsAreBoundedAndEndWithTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r presenceRetries
		r.waiting.Store(maxPresenceWaits - 1)
		ctx, stop := context.WithCancel(t.Context())
		write := func(func(error)) { t.Error("a record was written after the node had stopped") }
		if first, second := r.repeat(ctx, 1, write), r.repeat(ctx, 1, write); !first || second {
			t.Errorf("with room for one record, the first was taken: %v, and the second: %v", first, second)
		}
		stop()
		<-time.After(maxPresenceRetry)
		if n := r.waiting.Load(); n != maxPresenceWaits-1 {
			t.Errorf("%d records wait, want %d", n, maxPresenceWaits-1)
		}
	})
}
