package cutnet

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// followEvery is how often the file is read.
	followEvery = 20 * time.Millisecond
	// dialTimeout bounds a new connection whose context has no end.
	dialTimeout = 10 * time.Second
)

// Net is the network of a process. A nil Net cuts nothing.
type Net struct {
	mu      sync.Mutex // guards the following
	cuts    cuts
	changed chan struct{} // closed when cuts changes
}

// direction is one of the two ways of a connection.
type direction int

const (
	to direction = iota
	from
)

// cuts are the peers of each direction, as the file names them.
type cuts [2][]string

// New follows a file until ctx ends; what is cut then stays so. The error names a line
// that can't be read; later such lines leave everything as it is.
func New(ctx context.Context, file string) (*Net, error) {
	n := &Net{changed: make(chan struct{})}
	if err := n.read(file); err != nil {
		return nil, err
	}
	go func() {
		t := time.NewTicker(followEvery)
		defer t.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-t.C:
				_ = n.read(file) // the next look may be better
			}
		}
	}()
	return n, nil
}

func (n *Net) read(file string) error {
	b, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c, err := parse(string(b))
	if err != nil {
		return fmt.Errorf("cannot parse the simulated network faults in %s: %w", file, err)
	}
	n.set(c)
	return nil
}

func parse(text string) (c cuts, err error) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		way := slices.Index([]string{"to", "from"}, words[0])
		if way < 0 || len(words) != 2 {
			return c, fmt.Errorf(`%q: write "to" or "from" and HOST:PORT, HOST or the name of a dialer`, strings.TrimSpace(line))
		}
		c[way] = append(c[way], words[1])
	}
	return c, nil
}

func (n *Net) set(c cuts) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.Equal(c[to], n.cuts[to]) && slices.Equal(c[from], n.cuts[from]) {
		return
	}
	n.cuts = c
	close(n.changed)
	n.changed = make(chan struct{})
}

// cut reports whether one of the directions to a peer is cut, and what is closed when
// that may have changed.
func (n *Net) cut(peer []string, ways ...direction) (bool, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, way := range ways {
		if slices.ContainsFunc(n.cuts[way], func(named string) bool { return slices.Contains(peer, named) }) {
			return true, n.changed
		}
	}
	return false, n.changed
}

// peer returns all that an address is called in the file.
func peer(name, address string) []string {
	all := []string{address}
	if host, _, err := net.SplitHostPort(address); err == nil {
		all = append(all, host)
	}
	if name != "" {
		all = append(all, name)
	}
	return all
}

// MayPacket reports whether a datagram that is sent to an address arrives.
func (n *Net) MayPacket(address string) bool {
	if n == nil {
		return true
	}
	cut, _ := n.cut(peer("", address), to)
	return !cut
}

// DialContext connects to an address. While a direction is cut it waits, as long as ctx
// or 10 s last.
func (n *Net) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return n.dial(ctx, "", network, address)
}

// Named returns a DialContext whose connections can also be cut by a name, for peers
// with addresses that whoever writes the file may not know. Of a nil Net it is nil.
func (n *Net) Named(name string) func(ctx context.Context, network, address string) (net.Conn, error) {
	if n == nil {
		return nil
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		return n.dial(ctx, name, network, address)
	}
}

func (n *Net) dial(ctx context.Context, name, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if n == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	who := peer(name, address)
	for {
		// What says hello and what answers both have to arrive.
		cut, changed := n.cut(who, to, from)
		if !cut {
			break
		}
		select {
		case <-changed:
		case <-ctx.Done():
			err := ctx.Err()
			if errors.Is(err, context.DeadlineExceeded) {
				err = os.ErrDeadlineExceeded // as the network has it
			}
			return nil, &net.OpError{Op: "dial", Net: network, Addr: unreached{network, address}, Err: err}
		}
	}
	under, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return newConn(n, under, who), nil
}

// unreached is the address of a peer that was not connected to.
type unreached struct{ network, address string }

func (u unreached) Network() string { return u.network }
func (u unreached) String() string  { return u.address }
