package connlimit

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"
)

// Budget bounds what is read from a peer that nobody has vouched for, TLS included. Nothing may
// be read before Allow or Lift.
type Budget struct {
	net.Conn
	left  atomic.Int64 // bytes, or unlimited
	meter atomic.Pointer[Meter]
}

const unlimited = -1 << 62

// ErrBudget ends the reading from a peer that has sent too much.
var ErrBudget = errors.New("the client sent too much data before it was authenticated")

// Allow lets so many bytes come.
func (b *Budget) Allow(bytes int64) { b.left.Store(bytes) }

// Charge has a meter count the bytes that are read from now on. The meter may be nil.
func (b *Budget) Charge(m *Meter) { b.meter.Store(m) }

// Lift ends the limit and releases the meter. Call Lift when the peer has authenticated, or when the
// connection has ended.
func (b *Budget) Lift() {
	b.left.Store(unlimited)
	b.meter.Swap(nil).Release()
}

func (b *Budget) Read(p []byte) (int, error) {
	left := b.left.Load()
	if left < 0 {
		return b.Conn.Read(p)
	}
	if left == 0 {
		return 0, ErrBudget
	}
	n, err := b.Conn.Read(p[:min(int64(len(p)), left)])
	b.left.CompareAndSwap(left, left-int64(n))
	if refusal := b.meter.Load().Add(n); refusal != nil {
		return 0, fmt.Errorf("%w: %w", ErrBudget, refusal)
	}
	return n, err
}
