package admission

import (
	"context"
	"sync/atomic"
	"time"
)

// lifetime is a context that ends with a session. A cancelable context takes two objects, and a third
// once somebody waits for it. Most sessions never wait, so a lifetime creates that context only when Done
// is first called. The zero value is ready to use.
type lifetime struct{ inner atomic.Pointer[cancelable] }

type cancelable struct {
	context.Context
	cancel context.CancelFunc
}

func newCancelable() *cancelable {
	ctx, cancel := context.WithCancel(context.Background())
	return &cancelable{ctx, cancel}
}

// endedLifetime is the context of all lifetimes that have ended.
var endedLifetime = func() *cancelable {
	c := newCancelable()
	c.cancel()
	return c
}()

// end cancels the context, and reports whether this call was the first to do so.
func (t *lifetime) end() bool {
	was := t.inner.Swap(endedLifetime)
	if was != nil {
		was.cancel()
	}
	return was != endedLifetime
}

func (t *lifetime) Deadline() (time.Time, bool) { return time.Time{}, false }

func (t *lifetime) Done() <-chan struct{} {
	if t.inner.Load() == nil {
		t.inner.CompareAndSwap(nil, newCancelable())
	}
	return t.inner.Load().Done()
}

func (t *lifetime) Err() error {
	if c := t.inner.Load(); c != nil {
		return c.Err()
	}
	return nil
}

// Value lets a child context find the inner context, so that the child needs no goroutine.
func (t *lifetime) Value(key any) any {
	if c := t.inner.Load(); c != nil {
		return c.Value(key)
	}
	return nil
}
