package rest

import (
	"context"
	"strings"
	"sync"
)

// A list of 50,000 blocks takes about 30 MiB while it is read, resolved or sent, and even a small
// request can make the store load one. So requests that handle block lists take turns.
const (
	// folderTurns is how many of them may run at once with signatures for single blobs of one
	// folder, which is one device. A device that sends slowly delays only itself.
	folderTurns = 2
	// largeTurns is how many bodies of more than largeList bytes are handled at once, in all.
	largeTurns = 4
	largeList  = 64 << 10
)

// turns limits how many callers run at once under each key.
type turns struct {
	limit int

	mu   sync.Mutex // guards keys and the users of each queue
	keys map[string]*queue
}

type queue struct {
	running chan struct{}
	users   int // running or waiting
}

// take waits for a turn, which the caller ends with done.
func (t *turns) take(ctx context.Context, key string) (done func(), err error) {
	t.mu.Lock()
	q := t.keys[key]
	if q == nil {
		if t.keys == nil {
			t.keys = make(map[string]*queue)
		}
		q = &queue{running: make(chan struct{}, t.limit)}
		t.keys[key] = q
	}
	q.users++
	t.mu.Unlock()
	leave := func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if q.users--; q.users == 0 {
			delete(t.keys, key)
		}
	}
	select {
	case q.running <- struct{}{}:
		return func() { <-q.running; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, ctx.Err()
	}
}

// inTurn wraps an operation that may handle a block list, or that copies a blob.
func inTurn(do func(*exchange) error) func(*exchange) error {
	return func(x *exchange) error {
		if x.grant != nil && x.grant.Blob != "" {
			folder, _, _ := strings.Cut(x.grant.Blob, "/")
			done, err := x.folders.take(x.r.Context(), folder)
			if err != nil {
				return err
			}
			defer done()
		}
		if x.r.ContentLength > largeList {
			done, err := x.large.take(x.r.Context(), "")
			if err != nil {
				return err
			}
			defer done()
		}
		return do(x)
	}
}
