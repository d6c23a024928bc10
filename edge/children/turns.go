package children

import (
	"context"
	"sync"
)

// turns lets one caller at a time proceed for each key. The zero value is ready to use.
type turns struct {
	mu   sync.Mutex       // guards keys and their users
	keys map[string]*turn // only those that are in use
}

type turn struct {
	taken chan struct{} // holds a token while a caller has the turn
	users int           // that have the turn or wait for it
}

// take waits until the earlier callers with the same key have called done, or until ctx ends.
func (t *turns) take(ctx context.Context, key string) (done func(), err error) {
	t.mu.Lock()
	if t.keys == nil {
		t.keys = map[string]*turn{}
	}
	mine := t.keys[key]
	if mine == nil {
		mine = &turn{taken: make(chan struct{}, 1)}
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
