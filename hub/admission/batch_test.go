package admission

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
)

// throttledLink connects a device to a Hub whose limiter sleeps by a clock of its own.
func throttledLink(t *testing.T, c config.ThrottleConfig) (l ingest.Link, limiter *Limiter, slept *time.Duration) {
	r := newRig(t)
	r.MakeDevice(t, "d1")
	r.hub.Limiter, slept = newTestLimiter(t, c)
	_, l, err := r.connect("d1", "device", credential.Primary)
	if err != nil {
		t.Fatal(err)
	}
	return l, r.hub.Limiter, slept
}

func publishBatch(l ingest.Link, messages int) error {
	done := make(chan error, 1)
	l.PublishAll(make([]ingest.Message, messages), func(err error) { done <- err })
	return <-done
}

func TestEachMessageOfABatchCountsAgainstTheRate(t *testing.T) {
	t.Parallel()
	l, _, slept := throttledLink(t, config.ThrottleConfig{Units: 1, DeviceMessages: "100/s"})
	for range 2 {
		if err := publishBatch(l, 1000); err != nil {
			t.Fatal(err)
		}
	}
	if *slept != 19*time.Second {
		t.Errorf("2,000 messages at 100/s waited %v, want 19s", *slept)
	}
}

func TestADeviceThatLeavesDuringABatchDoesNotUseUpTheHubsRate(t *testing.T) {
	l, limiter, _ := throttledLink(t, config.ThrottleConfig{Units: 1, D2C: "100/s"})
	limiter.Sleep = func(context.Context, time.Duration) { l.Close(ingest.ReasonTakenOver, nil) }
	if err := publishBatch(l, 30_000); !errors.Is(err, ingest.ErrClosed) {
		t.Errorf("the batch ended with %v, want %v", err, ingest.ErrClosed)
	}
	if wait := limiter.Take(throttle.D2C, 1); wait > 2*time.Second {
		t.Errorf("other devices wait %v", wait)
	}
}

func TestBatchesOverHTTPSCountInFull(t *testing.T) {
	l, _ := newTestLimiter(t, config.ThrottleConfig{Units: 1, DeviceMessages: "100/s"})
	if err := l.post("d1", 1000); err != nil {
		t.Fatal(err)
	}
	var throttled *ingest.Throttled
	if err := l.post("d1", 1000); !errors.As(err, &throttled) || throttled.Wait != 10*time.Second {
		t.Errorf("the second batch of 1,000 at 100/s: %v, want a wait of 10s", err)
	}
}

func TestTryPublishTakesOnlyWhatTheRatesAllowAtOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []config.ThrottleConfig{{Units: 1, DeviceMessages: "100/s"}, {Units: 1, D2C: "100/s"}} {
		l, _, slept := throttledLink(t, c)
		for _, step := range []struct {
			messages int
			taken    bool
		}{{101, false}, {60, true}, {41, false}, {40, true}, {1, false}} {
			done := make(chan error, 1)
			taken := l.(ingest.TryPublisher).TryPublish(make([]ingest.Message, step.messages), func(err error) { done <- err })
			if taken != step.taken {
				t.Fatalf("%+v: TryPublish of %d messages returned %v", c, step.messages, taken)
			}
			if taken {
				if err := <-done; err != nil {
					t.Fatal(err)
				}
			}
		}
		if *slept != 0 {
			t.Errorf("TryPublish waited %v", *slept)
		}
	}
}
