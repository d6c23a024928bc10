package monitor

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"
)

func TestAScrapeDoesNotWaitForASlowReading(t *testing.T) {
	var clock, started atomic.Int64
	r := newReaders(func() time.Duration { return time.Duration(clock.Load()) }, slog.New(slog.DiscardHandler))
	r.wait = 0
	defer r.stop()
	answers := make(chan error)
	v := &remote[int64]{readers: r, read: func(ctx context.Context) (int64, error) {
		n := started.Add(1)
		select {
		case err := <-answers:
			return n, err
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}}
	finish := func(after time.Duration, err error) {
		done := v.start()
		clock.Add(int64(after))
		answers <- err
		<-done
	}
	want := func(when string, value int64, known bool) {
		t.Helper()
		if got, ok := v.get(); ok != known || known && got != value {
			t.Errorf("%s: %d, %v; want %d, %v", when, got, ok, value, known)
		}
	}
	for range 10 {
		want("during the first reading", 0, false)
	}
	finish(4*time.Second, nil)
	want("after ten scrapes have shared one reading", 1, true)
	if clock.Add(int64(7 * time.Second)); v.start() != nil {
		t.Fatal("a reading of 4 seconds is repeated after 7 seconds")
	}
	clock.Add(int64(time.Second))
	want("during the second reading", 1, true)
	finish(0, errors.New("no log"))
	want("after a reading has failed", 0, false)
	clock.Add(int64(reuseFor))
	finish(0, nil)
	want("after the third reading", 3, true)
	clock.Add(int64(staleAfter))
	want("when the last reading is old", 0, false)
	if r.stop(); v.start() != nil {
		t.Error("a reading is in flight after stop")
	}
}
