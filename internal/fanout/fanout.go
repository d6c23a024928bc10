package fanout

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
)

// Width is how many calls of one fan-out run at a time.
const Width = 16

// Each calls f for the numbers from 0 to n-1, and returns the first error. That error cancels the
// context of the running calls, and no further calls start.
func Each(ctx context.Context, n int32, f func(ctx context.Context, p int32) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first atomic.Pointer[error]
	run(n, func(p int32) {
		if first.Load() != nil {
			return
		}
		if err := f(ctx, p); err != nil {
			first.CompareAndSwap(nil, new(err))
			cancel()
		}
	})
	if err := first.Load(); err != nil {
		return *err
	}
	return nil
}

// Collect is like [Each], and returns the results in the order of their numbers.
func Collect[T any](ctx context.Context, n int32, f func(ctx context.Context, p int32) (T, error)) ([]T, error) {
	results := make([]T, n)
	err := Each(ctx, n, func(ctx context.Context, p int32) (err error) {
		results[p], err = f(ctx, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}

// Gather calls f for all numbers from 0 to n-1, even if some calls fail. It returns the result and the
// error of each call, in the order of their numbers.
func Gather[T any](n int32, f func(p int32) (T, error)) ([]T, []error) {
	results, errs := make([]T, n), make([]error, n)
	run(n, func(p int32) { results[p], errs[p] = f(p) })
	return results, errs
}

// InOrder yields the results of f for the numbers from 0 to n-1, in that order. At most width calls are
// running or waiting to be yielded. When the caller stops, the context of the other calls is canceled.
func InOrder[T any](ctx context.Context, n, width int32, f func(ctx context.Context, p int32) (T, error)) iter.Seq2[T, error] {
	type result struct {
		value T
		err   error
	}
	return func(yield func(T, error) bool) {
		var calls sync.WaitGroup
		defer calls.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var pending []chan result
		for next := range n {
			for p := next + int32(len(pending)); p < min(n, next+width); p++ {
				done := make(chan result, 1)
				pending = append(pending, done)
				calls.Go(func() {
					value, err := f(ctx, p)
					done <- result{value, err}
				})
			}
			r := <-pending[0]
			if pending = pending[1:]; !yield(r.value, r.err) {
				return
			}
		}
	}
}

// run divides the numbers among the calling goroutine and up to Width-1 other goroutines.
func run(n int32, f func(p int32)) {
	var next atomic.Int32
	work := func() {
		for p := next.Add(1) - 1; p < n; p = next.Add(1) - 1 {
			f(p)
		}
	}
	var workers sync.WaitGroup
	for range min(n, Width) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
}
