package actors_test

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// wires are the connections of a node to the log. A test can cut them, or let
// them go silent without an end.
type wires struct {
	mu     sync.Mutex // guards the following
	conns  map[*wire]bool
	down   bool
	silent chan struct{} // not nil: nothing passes until it is closed
	writes atomic.Int64
	fuse   atomic.Int64 // the write that cuts everything; 0: none
}

type wire struct {
	net.Conn
	of *wires
}

var errCut = errors.New("cut by the test")

func (w *wires) dial(ctx context.Context, network, address string) (net.Conn, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.down {
		return nil, errCut
	}
	c, err := (&net.Dialer{}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	one := &wire{c, w}
	w.conns[one] = true
	return one, nil
}

func (c *wire) Close() error {
	c.of.mu.Lock()
	delete(c.of.conns, c)
	c.of.mu.Unlock()
	return c.Conn.Close()
}

func (c *wire) Write(b []byte) (int, error) {
	// The wires are down before a test can see the count. Otherwise its mend could come first.
	c.of.mu.Lock()
	blown := c.of.writes.Add(1) == c.of.fuse.Load()
	c.of.down = c.of.down || blown
	c.of.mu.Unlock()
	if blown {
		c.of.closeAll()
		return 0, errCut
	}
	c.of.wait()
	return c.Conn.Write(b)
}

func (c *wire) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.of.wait()
	return n, err
}

func (w *wires) wait() {
	w.mu.Lock()
	silent := w.silent
	w.mu.Unlock()
	if silent != nil {
		<-silent
	}
}

func (w *wires) cut() {
	w.mu.Lock()
	w.down = true
	w.mu.Unlock()
	w.closeAll()
}

func (w *wires) closeAll() {
	w.mu.Lock()
	all := slices.Collect(maps.Keys(w.conns))
	w.mu.Unlock()
	for _, c := range all {
		c.Close()
	}
}

func (w *wires) mend() {
	w.mu.Lock()
	w.down = false
	w.mu.Unlock()
}

// hush lets nothing pass until the returned function is called.
func (w *wires) hush() (speak func()) {
	c := make(chan struct{})
	w.mu.Lock()
	w.silent = c
	w.mu.Unlock()
	return sync.OnceFunc(func() {
		w.mu.Lock()
		w.silent = nil
		w.mu.Unlock()
		close(c)
	})
}
