package share

import (
	"cmp"
	"context"
	"slices"
	"sync"
)

// greed is how many places a holder may have for each place that it leaves free.
const greed = 7

// Options describe a [Pool].
type Options struct {
	// Name identifies the pool in metrics, reports and the manual, such as "topic-readers".
	Name string
	// What says in the plural what the pool limits, such as "topic readers" or "request bodies".
	What string
	// Bytes is true if the places are bytes, and false if they are items.
	Bytes bool
	// Size is the number of places that all holders share.
	Size int64
	// Reserved is the number of further places that only admins may take.
	Reserved int64
	// Largest is the most that one ordinary request needs. A holder may always have that many
	// places if they are free, and must leave that many free to have more. Zero means 1.
	Largest int64
	// Waiting is how many calls of [Pool.Wait] may be blocked for one holder. Zero means 64.
	Waiting int
	// PerHolder is the most places that one holder may have, even if more are free. It suits places
	// that are so costly that a pool has only two or three. Zero means no such limit.
	PerHolder int64
	// Overdraft lets one lease of an admin and one other lease at a time grow beyond their shares.
	// These places do not come out of the pool, so the caller must limit the size of a lease.
	//
	// A pool needs an overdraft if one request can be larger than a share, or if leases wait to grow
	// with [Lease.Await]. Such leases could otherwise wait for each other forever.
	Overdraft bool
}

// Pool divides a fixed number of places among holders. It is safe for concurrent use.
//
// A request is granted if the places are free and if afterwards one of these is true:
//
//  1. The holder has no more than one ordinary request needs ([Options.Largest]).
//  2. The holder has at most seven places for each place that is still free, and enough places
//     are free for one ordinary request.
//
// So a holder that is alone gets seven eighths of the pool, the next greedy holder gets seven
// eighths of the rest, and a modest holder still finds room. As leases end, a holder above its
// share cannot renew them, so greedy holders converge on equal shares. Routers divide their
// buffers among ports by the same rule (Choudhury and Hahne, "Dynamic queue length thresholds").
//
// A fixed quota for each holder would be simpler. But a quota that is small enough for a hub with
// many users wastes most of the pool on a hub with one user. Revoking leases would divide the pool
// exactly, but would break requests that are in progress. So a pool only takes places back from a
// [Client] that has stalled.
//
// Admins follow the same rule in a pool that is larger by [Options.Reserved]. Their leases count
// toward the reserved places first.
type Pool struct {
	options Options

	mu      sync.Mutex // guards the following fields, and the places of all leases
	used    int64
	admins  int64            // the part of used that admins hold
	held    map[Holder]int64 // has no entry for a holder without places
	waiters []*waiter        // oldest first, but see sendBack
	waiting map[Holder]int   // the number of waiters of each holder
	refused uint64
	// overdrawn has the leases that use an overdraft, by whether their holder is an admin.
	overdrawn map[bool]*Lease
	// withClient has the leases that have places and belong to a [Client].
	withClient map[*Lease]struct{}
}

// waiter is a blocked call of [Lease.Await].
type waiter struct {
	lease   *Lease
	places  int64
	granted chan struct{} // closed once the places are charged to the holder
}

// New returns a pool that is listed in no [Registry].
func New(o Options) *Pool {
	o.Largest = max(o.Largest, 1)
	o.Waiting = cmp.Or(o.Waiting, 64)
	return &Pool{options: o, held: map[Holder]int64{}, waiting: map[Holder]int{}, overdrawn: map[bool]*Lease{}, withClient: map[*Lease]struct{}{}}
}

// Open returns a lease without places, which can grow.
func (p *Pool) Open(h Holder) *Lease { return &Lease{pool: p, holder: h} }

// OpenFor is like [Pool.Open], for the holder and the [Client] of ctx.
func (p *Pool) OpenFor(ctx context.Context) *Lease {
	return &Lease{pool: p, holder: FromContext(ctx), client: clientOf(ctx)}
}

// TakeFor is like [Pool.Take], for the holder and the [Client] of ctx.
func (p *Pool) TakeFor(ctx context.Context, n int64) (*Lease, error) {
	l := p.OpenFor(ctx)
	if err := l.Grow(n); err != nil {
		return nil, err
	}
	return l, nil
}

// Take grants n places to the holder, or returns a [*Refusal] at once. A request for zero places
// always succeeds, and gives a lease that can grow.
func (p *Pool) Take(h Holder, n int64) (*Lease, error) {
	l := p.Open(h)
	if err := l.Grow(n); err != nil {
		return nil, err
	}
	return l, nil
}

// Wait is like [Pool.Take], but waits for the places until ctx ends. When places become free, the
// waiting holder that has the fewest places is served first. Wait returns a [*Refusal] if ctx ends,
// if too many calls of the holder are already waiting, or if n exceeds what an empty pool grants.
func (p *Pool) Wait(ctx context.Context, h Holder, n int64) (*Lease, error) {
	l := &Lease{pool: p, holder: h, client: clientOf(ctx)}
	if err := l.Await(ctx, n); err != nil {
		return nil, err
	}
	return l, nil
}

// Held returns the number of places that the holder has.
func (p *Pool) Held(h Holder) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held[h]
}

// size returns the number of places that the holder would find in an empty pool.
func (p *Pool) size(h Holder) int64 {
	if h.Kind == KindAdmin {
		return p.options.Size + p.options.Reserved
	}
	return p.options.Size
}

// free returns the number of free places that are open to the holder. p.mu must be held.
func (p *Pool) free(h Holder) int64 {
	if h.Kind == KindAdmin {
		return p.size(h) - p.used
	}
	return p.size(h) - p.used + min(p.admins, p.options.Reserved)
}

// admits reports whether the holder may take n more places now. p.mu must be held.
func (p *Pool) admits(h Holder, n int64) bool {
	return n <= 0 || p.withinShare(p.held[h], n, p.free(h))
}

// withinShare applies the rule of [Pool] to a holder that has held places and asks for n more.
func (p *Pool) withinShare(held, n, free int64) bool {
	if n > free || p.options.PerHolder > 0 && held+n > p.options.PerHolder {
		return false
	}
	held, free = held+n, free-n
	return held <= p.options.Largest || free >= p.options.Largest && (held-1)/greed < free
}

// charge adds n places to those of the holder; n may be negative. p.mu must be held.
func (p *Pool) charge(h Holder, n int64) {
	p.used += n
	if h.Kind == KindAdmin {
		p.admins += n
	}
	if p.held[h] += n; p.held[h] == 0 {
		delete(p.held, h)
	}
}

// sendBack moves the waiters of a holder that has had its turn to the end of the queue. Otherwise a
// holder with many waiters would get each place back that it releases. p.mu must be held.
func (p *Pool) sendBack(h Holder) {
	if n := p.waiting[h]; n <= 1 || n == len(p.waiters) { // a single waiter delays the others only once
		return
	}
	own, others := make([]*waiter, 0, p.waiting[h]), 0
	for _, w := range p.waiters {
		if w.lease.holder == h {
			own = append(own, w)
		} else {
			p.waiters[others] = w
			others++
		}
	}
	copy(p.waiters[others:], own)
}

// wake grants free places to waiters. p.mu must be held.
func (p *Pool) wake() {
	for {
		next := -1
		for i, w := range p.waiters {
			if w.lease.mayGrow(w.places) && (next < 0 || p.held[w.lease.holder] < p.held[p.waiters[next].lease.holder]) {
				next = i
			}
		}
		if next < 0 {
			return
		}
		w := p.waiters[next]
		p.dequeue(next)
		w.lease.grow(w.places)
		close(w.granted)
	}
}

// dequeue removes the waiter at index i. p.mu must be held.
func (p *Pool) dequeue(i int) {
	h := p.waiters[i].lease.holder
	p.waiters = slices.Delete(p.waiters, i, i+1)
	if p.waiting[h]--; p.waiting[h] == 0 {
		delete(p.waiting, h)
	}
}

// refuse counts a refusal and describes it. p.mu must be held.
func (p *Pool) refuse(h Holder, n int64, cause error) *Refusal {
	p.refused++
	return &Refusal{Pool: p.options, Holder: h, Held: p.held[h], Asked: n, cause: cause}
}
