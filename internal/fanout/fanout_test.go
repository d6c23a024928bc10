package fanout

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestCallsRunInParallelUpToTheBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int32
		release := make(chan struct{})
		go func() {
			if synctest.Wait(); started.Load() != Width {
				t.Errorf("%d calls are running, want %d", started.Load(), Width)
			}
			close(release)
		}()
		got, err := Collect(t.Context(), 100, func(_ context.Context, p int32) (int32, error) {
			started.Add(1)
			<-release
			return p, nil
		})
		if err != nil || !slices.IsSorted(got) || len(slices.Compact(got)) != 100 {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

func TestTheFirstErrorEndsTheOtherCalls(t *testing.T) {
	failure := errors.New("failure")
	var started atomic.Int32
	err := Each(t.Context(), 100, func(ctx context.Context, p int32) error {
		if started.Add(1); p == 3 {
			return failure
		}
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, failure) || started.Load() > Width {
		t.Errorf("got %v after %d calls", err, started.Load())
	}
}

func TestInOrderDoesNotWaitForLaterCalls(t *testing.T) {
	var ended atomic.Int32
	var got []int32
	for p, err := range InOrder(t.Context(), 100, 4, func(ctx context.Context, p int32) (int32, error) {
		defer ended.Add(1)
		if p > 5 {
			<-ctx.Done()
		}
		return p, nil
	}) {
		if err != nil {
			t.Fatal(err)
		}
		if got = append(got, p); p == 5 {
			break
		}
	}
	if !slices.Equal(got, []int32{0, 1, 2, 3, 4, 5}) || ended.Load() != 9 {
		t.Errorf("got %v after %d calls", got, ended.Load())
	}
}

func TestGatherContinuesAfterErrors(t *testing.T) {
	for _, n := range []int32{0, 1, 100} {
		got, errs := Gather(n, func(p int32) (int32, error) { return p, errors.New("failure") })
		if len(slices.Compact(got)) != int(n) || slices.Contains(errs, nil) {
			t.Errorf("%d calls: got %v, %v", n, got, errs)
		}
	}
}
