package access

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// maxGuesses is how many sign-ins from one address may fail in a minute. The count is per
	// address, so that a stranger who guesses does not keep others from signing in.
	maxGuesses = 10
	// maxWrites is how many sessions and links a user who is not an admin may create in a minute.
	maxWrites   = 60
	limitPeriod = time.Minute
	// maxCounted limits how many keys a limiter counts. All further keys share one count.
	maxCounted = 1024
)

// limiter limits the attempts per key and minute.
type limiter[K comparable] struct {
	most int

	mu     sync.Mutex // guards the following
	since  time.Duration
	counts map[K]int // since then
}

// guesser returns the key under which an address is counted. The owner of one IPv6 address has the
// whole 64-bit network.
func guesser(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	p, err := a.Prefix(min(a.BitLen(), 64))
	if err != nil {
		return netip.Prefix{}
	}
	return p
}

// take counts an attempt before its outcome is known, so that concurrent attempts cannot exceed
// the limit. If there were too many attempts, it returns how long to wait.
func (l *limiter[K]) take(key K, at time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts == nil || at-l.since >= limitPeriod {
		l.counts, l.since = map[K]int{}, at
	}
	key = l.countedLocked(key)
	if l.counts[key] >= l.most {
		return l.since + limitPeriod - at
	}
	l.counts[key]++
	return 0
}

// forgive takes back an attempt that has succeeded.
func (l *limiter[K]) forgive(key K) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if key = l.countedLocked(key); l.counts[key] > 0 {
		l.counts[key]--
	}
}

func (l *limiter[K]) countedLocked(key K) K {
	if _, known := l.counts[key]; !known && len(l.counts) >= maxCounted {
		var shared K
		return shared
	}
	return key
}
