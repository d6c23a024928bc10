package peers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/gemello/gemello/internal/sockets"
)

// transport carries memberlist's packets and streams. It seals and opens them
// itself: memberlist reads up to 20 MiB of a stream, in as many connections as
// come, before it looks at the key, and logs each packet it can't open. Here
// nothing reaches it but what a holder of the hub key sent.
type transport struct {
	opts    *Options
	keys    *keys
	gate    *gate
	server  *tls.Config
	client  *tls.Config
	tcp     net.Listener
	udp     net.PacketConn
	address *net.TCPAddr // that others are told

	packets chan *memberlist.Packet
	streams chan net.Conn
	done    chan struct{}
	tasks   sync.WaitGroup
}

func listen(o *Options, k *keys, g *gate, server, client *tls.Config) (*transport, error) {
	t := &transport{
		opts: o, keys: k, gate: g, server: server, client: client,
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), done: make(chan struct{}),
	}
	if err := t.bind(); err != nil {
		return nil, err
	}
	var err error
	if t.address, err = advertised(o, t.tcp.Addr().(*net.TCPAddr)); err != nil {
		t.tcp.Close()
		t.udp.Close()
		return nil, err
	}
	t.tasks.Go(t.readPackets)
	t.tasks.Go(t.acceptStreams)
	return t, nil
}

// bind opens TCP and UDP on the same port. A free port for one may be taken for the
// other, so that it is tried a few times.
func (t *transport) bind() error {
	host, port, err := splitAddress(t.opts.Listen)
	if err != nil {
		return err
	}

	network := sockets.OrMachine(t.opts.Network)
	for range 10 {
		t.tcp, err = network.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			return inUse(t.opts.Listen, err)
		}
		t.udp, err = network.ListenPacket("udp", t.tcp.Addr().String())
		if err == nil {
			return nil
		}
		t.tcp.Close()
		if port != 0 {
			break
		}
	}
	return inUse(t.opts.Listen, err)
}

func inUse(address string, err error) error {
	return fmt.Errorf("cannot listen on %s: %w; stop the process that uses the port, or choose another port", address, err)
}

// advertised is the address that others are told.
func advertised(o *Options, bound *net.TCPAddr) (*net.TCPAddr, error) {
	if o.Advertise != "" {
		a, err := net.ResolveTCPAddr("tcp", o.Advertise)
		if err != nil {
			return nil, fmt.Errorf("cannot use the advertised address %s: %w; specify an address that other nodes can reach", o.Advertise, err)
		}
		return a, nil
	}
	if !bound.IP.IsUnspecified() {
		return bound, nil
	}
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("cannot determine this machine's IP address: %w; set cluster.advertise", err)
	}
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && n.IP.To4() != nil {
			return &net.TCPAddr{IP: n.IP, Port: bound.Port}, nil
		}
	}
	return nil, errors.New("this machine has only loopback addresses; set cluster.advertise")
}

func (t *transport) readPackets() {
	buffer := make([]byte, 1<<16)
	for {
		n, from, err := t.udp.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			if !t.pause() {
				return
			}
			continue
		}
		now := time.Now()
		content, err := t.keys.open(buffer[:n])
		if err != nil {
			t.gate.refuse(from, err)
			continue
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: content, From: from, Timestamp: now}:
		case <-t.done:
			return
		}
	}
}

func (t *transport) acceptStreams() {
	for {
		c, err := t.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // most often too many open files
			if !t.pause() {
				return
			}
			continue
		}
		leave := t.gate.enter(c)
		t.tasks.Go(func() {
			stream := tls.Server(c, t.server)
			ctx, cancel := context.WithTimeout(context.Background(), knockTimeout)
			err := stream.HandshakeContext(ctx)
			cancel()
			leave()
			if err != nil {
				t.gate.refuse(c.RemoteAddr(), err)
				c.Close()
				return
			}
			select {
			case t.streams <- stream:
			case <-t.done:
				c.Close()
			}
		})
	}
}

// pause keeps a failing socket from taking a whole processor.
func (t *transport) pause() bool {
	select {
	case <-time.After(50 * time.Millisecond):
		return true
	case <-t.done:
		return false
	}
}

// FinalAdvertiseAddr gives what others are told; the configuration has been looked at.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.address.IP, t.address.Port, nil
}

// WriteTo sends a packet. One that may not leave is lost, as by a network.
func (t *transport) WriteTo(content []byte, address string) (time.Time, error) {
	if !t.opts.MayPacket(address) {
		return time.Now(), nil
	}
	to, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		return time.Time{}, err
	}
	packet, err := t.keys.seal(content)
	if err != nil {
		return time.Time{}, err
	}
	_, err = t.udp.WriteTo(packet, to)
	return time.Now(), err
}

// DialTimeout makes a stream.
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	c, err := t.opts.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	stream := tls.Client(c, t.client)
	if err := stream.HandshakeContext(ctx); err != nil {
		c.Close()
		return nil, fmt.Errorf("cannot connect to %s: %w", address, err)
	}
	return stream, nil
}

// PacketCh gives packets that came in.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh gives streams that others made.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// Shutdown closes the port and waits for what reads from it.
func (t *transport) Shutdown() error {
	select {
	case <-t.done:
		return nil
	default:
	}
	close(t.done)
	err := errors.Join(t.tcp.Close(), t.udp.Close())
	t.gate.clear()
	t.tasks.Wait()
	return err
}
