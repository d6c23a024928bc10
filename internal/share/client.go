package share

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// stallLimit is how far a client may fall behind before it counts as stalled. It is well below the
	// time for which requests wait for a place.
	stallLimit = 5 * time.Second
	// byteTime is the waiting time that one transferred byte makes up for, so that a client cannot keep
	// its places by sending a byte now and then.
	byteTime = time.Second / (16 << 10)
	// bodyLimit is how long a request may wait for its body in total before its client counts as stalled,
	// at any speed. A large body that arrives steadily would otherwise outlast every waiting request.
	bodyLimit = 10 * time.Second
	// reclaimEvery is the time that an interrupted request gets to release its places.
	reclaimEvery = time.Second
)

// ErrStalled is the error of a transfer that a pool has interrupted.
var ErrStalled = errors.New("the node ended the request, because its client was too slow while other callers were waiting; send the request again later, or over a faster connection")

// Client is the other end of one request. It lets a pool take places back from a request that only
// waits for its client. The zero value is ready for use.
//
//  1. The server puts the Client into the request's context, and does all reads and writes of the
//     request through [Client.Receive] and [Client.Transfer].
//  2. A lease that is taken with this context belongs to the Client.
//  3. If a pool has no room for a holder, it interrupts the transfer of a stalled client whose holder
//     has more places. That request fails, and releases its leases as after any other error.
//
// A short timeout for all transfers would be simpler, but it would also end a download into a pager
// on a node where nobody else needs the place.
type Client struct {
	mu          sync.Mutex
	behind      time.Duration // the time of earlier transfers that their bytes have not made up for
	bodyTime    time.Duration // the time of earlier reads of the body
	receiving   bool          // the current transfer reads the body
	began       time.Time     // of the current transfer
	interrupt   func()        // nil between transfers
	interrupted bool
}

type clientKey struct{}

// WithClient returns a context whose leases belong to the client.
func WithClient(ctx context.Context, c *Client) context.Context {
	return context.WithValue(ctx, clientKey{}, c)
}

func clientOf(ctx context.Context) *Client {
	c, _ := ctx.Value(clientKey{}).(*Client)
	return c
}

// Transfer calls a write, and returns its results or [ErrStalled]. interrupt must make the
// call return, and must not block. It is never called after Transfer has returned.
func (c *Client) Transfer(call func() (int, error), interrupt func()) (int, error) {
	return c.transfer(call, interrupt, false)
}

// Receive is like [Client.Transfer], for a read of the request's body.
func (c *Client) Receive(call func() (int, error), interrupt func()) (int, error) {
	return c.transfer(call, interrupt, true)
}

func (c *Client) transfer(call func() (int, error), interrupt func(), receiving bool) (int, error) {
	c.mu.Lock()
	c.began, c.interrupt, c.interrupted, c.receiving = time.Now(), interrupt, false, receiving
	c.mu.Unlock()
	n, err := call()
	c.mu.Lock()
	defer c.mu.Unlock()
	if receiving {
		c.bodyTime += time.Since(c.began)
	}
	// The upper bound lets a client recover soon after a long pause.
	c.behind = max(min(c.behind+time.Since(c.began), stallLimit)-time.Duration(n)*byteTime, 0)
	if c.interrupt = nil; c.interrupted {
		err = ErrStalled
	}
	return n, err
}

// interruptIfStalled interrupts the current transfer of a stalled client, and reports whether it did.
func (c *Client) interruptIfStalled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	waited := time.Since(c.began)
	stalled := c.behind+waited >= stallLimit || c.receiving && c.bodyTime+waited >= bodyLimit
	if c.interrupt == nil || !stalled {
		return false
	}
	c.interrupted = true
	c.interrupt()
	return true
}

// reclaim interrupts stalled clients until their leases have the n places that a holder needs. It
// reports whether it interrupted any client. p.mu must be held.
func (p *Pool) reclaim(h Holder, n int64) bool {
	var freed int64
	for l := range p.withClient {
		hasMore := l.holder != h && (p.held[l.holder] > p.held[h] || l.over > 0)
		reserved := l.holder.Kind == KindAdmin && h.Kind != KindAdmin && p.admins <= p.options.Reserved
		if freed < n && hasMore && !reserved && l.client.interruptIfStalled() {
			freed += l.places + l.over
		}
	}
	return freed > 0
}
