package share

import (
	"context"
	"math"
	"slices"
	"sort"
	"time"
)

// Lease is a number of places that a holder has taken from a [Pool]. It is safe for concurrent use.
type Lease struct {
	pool   *Pool
	holder Holder
	client *Client // nil if no pool can take the places back
	places int64   // those charged to the holder
	over   int64   // further places, see [Options.Overdraft]
}

// Holder returns the holder that the lease is charged to.
func (l *Lease) Holder() Holder { return l.holder }

// Places returns the size of the lease.
func (l *Lease) Places() int64 {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	return l.places + l.over
}

// Grow takes n more places, or returns a [*Refusal] and leaves the lease as it was. Only the lease of
// a [Client] may wait, for a moment, while a stalled client gives up its places.
func (l *Lease) Grow(n int64) error {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	if l.grow(n) {
		return nil
	}
	if l.client == nil || !l.pool.reclaim(l.holder, n) {
		return l.pool.refuse(l.holder, n, nil)
	}
	ctx, cancel := context.WithTimeout(context.Background(), reclaimEvery/2)
	defer cancel()
	return l.wait(ctx, n)
}

// TryGrow is like [Lease.Grow], but counts no refusal. It is for a caller that will try again.
func (l *Lease) TryGrow(n int64) bool {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	return l.grow(n)
}

// GrowUpTo takes as many more places as the holder's share allows, but at most n.
func (l *Lease) GrowUpTo(n int) {
	p := l.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.admits(l.holder, int64(n)) {
		n = sort.Search(n, func(i int) bool { return !p.admits(l.holder, int64(i)+1) })
	}
	l.grow(int64(n))
}

// Await takes n more places, and waits for them like [Pool.Wait]. A lease that already has places
// may only wait in a pool with [Options.Overdraft].
func (l *Lease) Await(ctx context.Context, n int64) error {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	if l.grow(n) {
		return nil
	}
	l.pool.reclaim(l.holder, n)
	return l.wait(ctx, n)
}

// wait queues the lease for n more places. The pool's lock must be held, and is released meanwhile.
func (l *Lease) wait(ctx context.Context, n int64) error {
	p, h := l.pool, l.holder
	if p.waiting[h] >= p.options.Waiting || !p.options.Overdraft && !p.withinShare(0, n, p.size(h)) {
		return p.refuse(h, n, nil)
	}
	w := &waiter{lease: l, places: n, granted: make(chan struct{})}
	p.waiters = append(p.waiters, w)
	p.waiting[h]++

	for {
		p.mu.Unlock()
		select {
		case <-w.granted:
		case <-ctx.Done():
		case <-time.After(reclaimEvery):
		}
		p.mu.Lock()

		select {
		case <-w.granted:
			return nil
		default:
		}
		if ctx.Err() != nil {
			p.dequeue(slices.Index(p.waiters, w))
			return p.refuse(h, n, ctx.Err())
		}
		p.reclaim(h, n)
	}
}

// Resize gives the lease n places, even if they exceed the holder's share. It accounts for memory
// that is already in use.
func (l *Lease) Resize(n int64) {
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	if more := n - l.places - l.over; more < 0 {
		l.shrink(-more)
	} else if !l.grow(more) {
		l.places += more
		l.pool.charge(l.holder, more)
	}
}

// Shrink returns n places to the pool, or all places if the lease has fewer. It does nothing for
// a nil lease.
func (l *Lease) Shrink(n int64) {
	if l == nil {
		return
	}
	l.pool.mu.Lock()
	defer l.pool.mu.Unlock()
	l.shrink(n)
}

// Release returns all places to the pool. It may be called more than once, and on a nil lease.
func (l *Lease) Release() { l.Shrink(math.MaxInt64) }

// mayGrow reports whether grow would succeed. The pool's lock must be held.
func (l *Lease) mayGrow(n int64) bool {
	p := l.pool
	return p.admits(l.holder, n) || p.options.Overdraft && (l.over > 0 || p.overdrawn[l.holder.Kind == KindAdmin] == nil)
}

// grow takes n more places, and reports whether that was possible. The pool's lock must be held.
func (l *Lease) grow(n int64) bool {
	switch p := l.pool; {
	case n <= 0:
	case p.admits(l.holder, n):
		l.places += n
		p.charge(l.holder, n)
	case l.mayGrow(n):
		l.over += n
		p.overdrawn[l.holder.Kind == KindAdmin] = l
	default:
		return false
	}
	if l.client != nil && n > 0 {
		l.pool.withClient[l] = struct{}{}
	}
	return true
}

// shrink returns up to n places, first those of the overdraft. The pool's lock must be held.
func (l *Lease) shrink(n int64) {
	if n = min(n, l.places+l.over); n <= 0 {
		return
	}
	repaid := min(n, l.over)
	if l.over -= repaid; repaid > 0 && l.over == 0 {
		delete(l.pool.overdrawn, l.holder.Kind == KindAdmin)
	}
	if l.places -= n - repaid; l.places+l.over == 0 {
		delete(l.pool.withClient, l)
	}
	l.pool.charge(l.holder, repaid-n)
	l.pool.sendBack(l.holder)
	l.pool.wake()
}
