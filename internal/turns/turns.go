package turns

import (
	"context"
	"sync"
)

// ByKey has one queue of callers for each key. The zero value is ready to use.
type ByKey struct {
	Limit int // of callers that run at once under one key; 0 means 1

	mu   sync.Mutex       // guards keys and their users
	keys map[string]*turn // only those that are in use
}

type turn struct {
	taken chan struct{} // holds a token for each caller that has a turn
	users int           // that have a turn or wait for a turn
}

// Len returns the number of keys under which a caller is running or waiting.
func (t *ByKey) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.keys)
}

// Take waits for a turn or until ctx ends. The caller ends the turn with done.
func (t *ByKey) Take(ctx context.Context, key string) (done func(), err error) {
	t.mu.Lock()
	if t.keys == nil {
		t.keys = map[string]*turn{}
	}
	mine := t.keys[key]
	if mine == nil {
		mine = &turn{taken: make(chan struct{}, max(t.Limit, 1))}
		t.keys[key] = mine
	}
	mine.users++
	t.mu.Unlock()
	leave := func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if mine.users--; mine.users == 0 {
			delete(t.keys, key)
		}
	}
	select {
	case mine.taken <- struct{}{}:
		return func() { <-mine.taken; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, ctx.Err()
	}
}
