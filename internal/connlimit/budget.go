package connlimit

import (
	"errors"
	"net"
	"sync/atomic"
)

// Budget bounds what is read from a peer that nobody has vouched for, TLS included. Nothing may
// be read before Allow or Lift.
type Budget struct {
	net.Conn
	left atomic.Int64 // bytes, or unlimited
}

const unlimited = -1 << 62

// ErrBudget ends the reading from a peer that has sent too much.
var ErrBudget = errors.New("the client sent too much data before it was authenticated")

// Allow lets so many bytes come.
func (b *Budget) Allow(bytes int64) { b.left.Store(bytes) }

// Lift ends the bound, once somebody has vouched for the peer.
func (b *Budget) Lift() { b.left.Store(unlimited) }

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
	return n, err
}
