package connlimit

import (
	"sync"

	"github.com/gemello/gemello/internal/share"
)

// OwnBytes is how much a [Meter] counts before it takes anything from its pool. Ordinary
// handshakes, headers and messages are smaller. They therefore never touch the pool's lock, and
// succeed even if a greedy client at the same address has used the address's whole share.
const OwnBytes = 16 << 10

// Meter counts the memory that one connection or request holds, and charges what exceeds [OwnBytes]
// to a pool. It is safe for concurrent use. A nil Meter counts nothing.
type Meter struct {
	Pool   *share.Pool
	Holder share.Holder

	mu     sync.Mutex // guards the following
	bytes  int64
	lease  *share.Lease
	closed bool
}

// Add counts n more bytes, or returns a [*share.Refusal] and counts nothing.
func (m *Meter) Add(n int) (err error) {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch more := min(int64(n), m.bytes+int64(n)-OwnBytes); {
	case more <= 0 || m.closed:
	case m.lease == nil:
		m.lease, err = m.Pool.Take(m.Holder, more)
	default:
		err = m.lease.Grow(more)
	}
	if err == nil {
		m.bytes += int64(n)
	}
	return err
}

// Release returns the bytes to the pool. Later calls of Add take nothing from the pool.
func (m *Meter) Release() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.lease.Release()
}

// NewHandshakePool returns the pool for the data that clients send before they authenticate.
func NewHandshakePool(pools *share.Registry) *share.Pool {
	return pools.New(share.Options{Name: "handshake-data", What: "large handshakes", Bytes: true, Size: 16 << 20, Largest: 256 << 10})
}
