package throttle

import (
	"sync"
	"time"
)

// Table holds a bucket for each of many keys, at most Items of them.
type Table struct {
	rate  Rate
	items int

	mu        sync.Mutex // guards the following
	m         map[string]*Bucket
	nextSweep time.Duration // a table that stays full must not be scanned for every new key
}

// NewTable returns a table for a rate that holds at most items buckets.
func NewTable(r Rate, items int) *Table {
	return &Table{rate: r, items: items, m: map[string]*Bucket{}}
}

// Take is Bucket.Take of a key. When the table has no room it forgets the keys
// whose buckets are full again; if there are none, a new key is not limited:
// many keys at once are for the limit of the whole hub.
func (t *Table) Take(key string, at time.Duration, n int) time.Duration {
	return t.take(key, at, n, false)
}

// Reserve is Bucket.Reserve of a key. It makes room as Take does.
func (t *Table) Reserve(key string, at time.Duration, n int) time.Duration {
	return t.take(key, at, n, true)
}

// Allows is Bucket.Allows of a key. It takes nothing, and does not add the key.
func (t *Table) Allows(key string, at time.Duration, n int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	b := t.m[key]
	return b == nil || b.Allows(t.rate, at, n)
}

func (t *Table) take(key string, at time.Duration, n int, always bool) time.Duration {
	if t.rate.N == 0 {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	b := t.m[key]
	if b == nil {
		if len(t.m) >= t.items && at >= t.nextSweep {
			t.nextSweep = at + time.Second
			for k, old := range t.m {
				if old.full(at) {
					delete(t.m, k)
				}
			}
		}
		if len(t.m) >= t.items {
			return 0
		}
		b = new(Bucket)
		t.m[key] = b
	}
	return b.take(t.rate, at, n, always)
}

// Len counts the keys that are held.
func (t *Table) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.m)
}
