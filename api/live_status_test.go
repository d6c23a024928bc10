package api

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStreamsShareTheStatusCallsOfARound(t *testing.T) {
	var calls statusCalls
	var count atomic.Int64
	ask := func() ([]byte, error) { return fmt.Append(nil, count.Add(1)), nil }
	for i, step := range []struct {
		member string
		round  int64
	}{{"status", 1}, {"health", 1}, {"status", 2}, {"status", 1}} { // at last, the clock is set back
		var streams sync.WaitGroup
		for range 20 {
			streams.Go(func() {
				if got, err := calls.do(t.Context(), step.member, time.Unix(step.round, 0), ask); err != nil || string(got) != fmt.Sprint(i+1) {
					t.Errorf("%v: got the answer of call %s, %v; want that of call %d", step, got, err, i+1)
				}
			})
		}
		streams.Wait()
	}
}

func TestAClosedPageDoesNotFailTheStatusOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls statusCalls
		var streams sync.WaitGroup
		round := time.Now()
		first, closeFirst := context.WithCancel(t.Context())
		streams.Go(func() {
			_, _ = calls.do(first, "status", round, func() ([]byte, error) { <-first.Done(); return nil, first.Err() })
		})
		synctest.Wait()
		streams.Go(func() {
			if got, err := calls.do(t.Context(), "status", round, func() ([]byte, error) { return []byte("own"), nil }); err != nil || string(got) != "own" {
				t.Errorf("the second page got %q, %v", got, err)
			}
		})
		synctest.Wait()
		closeFirst()
		streams.Wait()
	})
}
