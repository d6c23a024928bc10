package bench

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"hash/crc32"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// loadWire is what a protocol is to the generator.
type loadWire interface {
	// listener is the one of the node that speaks it.
	listener() string
	// signIn leads a connection to where telemetry can be sent; with listen it also takes
	// commands.
	signIn(c *loadConn, d mqttClient, listen bool) error
	// messages makes telemetry of payloads once for all devices; number writes the n-th one of
	// a device.
	messages(payloads [][]byte) func(d mqttClient) (number func(b []byte, n uint32) []byte)
	// acked reads one packet and returns how many messages it acknowledges.
	acked(c *loadConn) (int, error)
}

// LoadOptions describe the node and the load of the workloads that connect over TLS.
type LoadOptions struct {
	Binary    string
	Dir       string // parent of the node's data directory; empty: the system's temporary directory
	Host      string
	ServeArgs []string

	Connections int
	Window      int           // messages in flight per connection
	Payload     int           // bytes per message
	Warm        time.Duration // the part of a round that is not measured
	Measured    time.Duration
}

// start starts a node that also listens for AMQP.
func (o *LoadOptions) start(ctx context.Context) (*Node, error) {
	args := append([]string{"--listeners.amqps", net.JoinHostPort(o.Host, "0")}, o.ServeArgs...)
	return StartNode(ctx, o.Binary, o.Dir, o.Host, args...)
}

// loadConn is a connection of the generator, with what is read and not yet acted on.
type loadConn struct {
	net.Conn
	r *bufio.Reader
}

// roundResult is what one round measured.
type roundResult struct {
	acked     int64
	elapsed   time.Duration
	serverCPU float64         // processors in use
	times     []time.Duration // of some messages, sorted
}

func (r *roundResult) quantile(q float64) time.Duration {
	if len(r.times) == 0 {
		return 0
	}
	return r.times[int(q*float64(len(r.times)-1))]
}

// connectAll signs all devices in. On an error it returns those that were.
func connectAll(ctx context.Context, n *Node, wire loadWire, devices []mqttClient, listen bool) ([]*loadConn, error) {
	addrs := n.Info.Listen[wire.listener()]
	if len(addrs) == 0 {
		return nil, fmt.Errorf("the node has no listener %s", wire.listener())
	}
	conns := make([]*loadConn, len(devices))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(32)
	for i, d := range devices {
		g.Go(func() error {
			nc, err := (&tls.Dialer{Config: n.tls}).DialContext(ctx, "tcp", addrs[0])
			if err != nil {
				return fmt.Errorf("cannot connect device %s: %w", d.id, err)
			}
			c := &loadConn{Conn: nc, r: bufio.NewReader(nc)}
			conns[i] = c
			if err = nc.SetDeadline(time.Now().Add(loadTimeout)); err == nil {
				err = wire.signIn(c, d, listen)
			}
			if err != nil {
				return fmt.Errorf("cannot connect device %s: %w", d.id, err)
			}
			return nc.SetDeadline(time.Time{})
		})
	}
	return conns, g.Wait()
}

func closeAll(conns []*loadConn) {
	for _, c := range conns {
		if c != nil {
			c.Close()
		}
	}
}

// loadTimeout is how long nothing may come while something is awaited.
const loadTimeout = 30 * time.Second

// The phases of a round.
const (
	warming = iota
	measuring
	stopping
)

// runRound keeps the window of each connection full and counts acknowledgements.
func runRound(ctx context.Context, n *Node, wire loadWire, devices []mqttClient, o *LoadOptions) (*roundResult, error) {
	conns, err := connectAll(ctx, n, wire, devices, false)
	defer closeAll(conns)
	if err != nil {
		return nil, err
	}
	var phase atomic.Int32
	parts := make([]roundResult, len(conns))
	messages := wire.messages(telemetry(o.Payload))
	g, ctx := errgroup.WithContext(ctx)
	for i, c := range conns {
		g.Go(func() error {
			return parts[i].send(c, wire, messages(devices[i]), o.Window, &phase)
		})
	}
	r := &roundResult{}
	g.Go(func() error {
		defer phase.Store(stopping)
		before, err := n.footprint(ctx, o.Warm)
		if err != nil {
			return err
		}
		phase.Store(measuring)
		began := time.Now()
		after, err := n.footprint(ctx, o.Measured)
		if err != nil {
			return err
		}
		r.elapsed = time.Since(began)
		r.serverCPU = (after.cpu - before.cpu).Seconds() / r.elapsed.Seconds()
		return nil
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for i := range parts {
		r.acked += parts[i].acked
		r.times = append(r.times, parts[i].times...)
	}
	slices.Sort(r.times)
	return r, nil
}

// send publishes until the round stops and all is acknowledged. It times one message after
// the other, not all of them.
func (r *roundResult) send(c *loadConn, wire loadWire, number func([]byte, uint32) []byte, window int, phase *atomic.Int32) error {
	var b []byte
	var sent, acked, timed int
	var since time.Time
	for {
		now := phase.Load()
		for ; now != stopping && sent-acked < window; sent++ {
			b = number(b, uint32(sent))
		}
		if sent == acked {
			return nil
		}
		if err := c.SetDeadline(time.Now().Add(loadTimeout)); err != nil {
			return err
		}
		if timed <= acked {
			timed, since = sent, time.Now()
		}
		if _, err := c.Write(b); err != nil {
			return err
		}
		b = b[:0]
		for first := true; first || c.r.Buffered() > 0; first = false {
			n, err := wire.acked(c)
			if err != nil {
				return err
			}
			if acked += n; acked > sent {
				return fmt.Errorf("too many acknowledgements: only %d messages were sent, but the node acknowledged %d", sent, acked)
			}
			if now == measuring {
				r.acked += int64(n)
				if timed <= acked && !since.IsZero() {
					r.times = append(r.times, time.Since(since))
					since = time.Time{}
				}
			}
		}
	}
}

// loadVariants is how many different messages a device sends before they begin anew, and how many
// different batches.
const loadVariants = 64

// variant is which of several messages is the n-th one of a device.
func (d mqttClient) variant(n uint32, of int) int {
	return int((crc32.ChecksumIEEE([]byte(d.id)) + n) % uint32(of))
}
