package relay

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
)

// State is what a link does with traffic.
type State int32

// The states of a link.
const (
	Up        State = iota
	Cut             // connections are closed, and new connections are closed at once
	HalfOpen        // nothing arrives in either direction, and neither end learns of it
	NoAnswers       // the client's bytes arrive, but the server's bytes do not
)

// Relay accepts connections and passes each to the next target that accepts it.
type Relay struct {
	listener net.Listener
	state    atomic.Int32
	bytes    atomic.Int64
	running  sync.WaitGroup

	mu      sync.Mutex // guards the following
	targets []string
	next    int
	conns   map[net.Conn]struct{} // nil after Close
}

// Start listens on an address.
func Start(address string, targets ...string) (*Relay, error) {
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, err
	}
	r := &Relay{listener: l, targets: targets, conns: make(map[net.Conn]struct{})}
	r.running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			r.running.Go(func() { r.serve(client) })
		}
	})
	return r, nil
}

// Addr returns the address that clients connect to.
func (r *Relay) Addr() string { return r.listener.Addr().String() }

// Bytes returns how many bytes the relay has passed on, in both directions.
func (r *Relay) Bytes() int64 { return r.bytes.Load() }

// SetTargets replaces the addresses that new connections go to.
func (r *Relay) SetTargets(targets ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.targets = targets
}

// Set changes the state. A connection that has lost bytes stays silent when the link is up again,
// like a connection that a NAT router has forgotten.
func (r *Relay) Set(s State) {
	r.state.Store(int32(s))
	if s == Cut {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.closeAllLocked()
	}
}

// Close closes the listener and all connections.
func (r *Relay) Close() {
	r.listener.Close()
	r.mu.Lock()
	r.closeAllLocked()
	r.conns = nil
	r.mu.Unlock()
	r.running.Wait()
}

func (r *Relay) closeAllLocked() {
	for c := range r.conns {
		c.Close()
	}
}

// track remembers a connection until release is called. It reports false if the connection may not be used.
func (r *Relay) track(c net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.conns == nil || State(r.state.Load()) == Cut {
		return false
	}
	r.conns[c] = struct{}{}
	return true
}

func (r *Relay) release(c net.Conn) {
	c.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.conns, c)
}

func (r *Relay) dial() net.Conn {
	r.mu.Lock()
	targets, first := r.targets, r.next
	r.next++
	r.mu.Unlock()
	for i := range targets {
		if c, err := new(net.Dialer).DialContext(context.Background(), "tcp", targets[(first+i)%len(targets)]); err == nil {
			return c
		}
	}
	return nil
}

func (r *Relay) serve(client net.Conn) {
	defer r.release(client)
	if !r.track(client) {
		return
	}
	server := r.dial()
	if server == nil {
		return
	}
	defer r.release(server)
	if !r.track(server) {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { r.pass(server, client, func(s State) bool { return s == HalfOpen }) })
	both.Go(func() { r.pass(client, server, func(s State) bool { return s == HalfOpen || s == NoAnswers }) })
	both.Wait()
}

// pass copies one direction. The end of the source is passed on like its bytes, or lost with them.
func (r *Relay) pass(to, from net.Conn, loses func(State) bool) {
	buf, lost := make([]byte, 16<<10), false
	for {
		n, err := from.Read(buf)
		if lost = lost || loses(State(r.state.Load())); !lost && n > 0 {
			r.bytes.Add(int64(n))
			_, _ = to.Write(buf[:n]) // the other direction reads the same failure
		}
		if err != nil {
			if !lost {
				to.Close()
			}
			return
		}
	}
}
