package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/connlimit"
)

// The headers with which each side begins a protocol.
var (
	headerAMQP = []byte("AMQP\x00\x01\x00\x00")
	headerSASL = []byte("AMQP\x03\x01\x00\x00")
)

// begin leads a connection from accept to open, and then reads it. Its place among the
// handshakes is given back once somebody has vouched for the peer, and so is the bound of what
// it may send.
func (s *Server) begin(nc net.Conn, cfg *tls.Config, protocol string) {
	enter := s.handshakes.Enter
	if cfg != nil {
		enter = s.handshakes.EnterBeforeTLS
	}
	place := enter(nc, s.stop)
	if place == nil {
		return
	}
	budget := &connlimit.Budget{Conn: place}
	c := &Conn{s: s, nc: budget, remote: ingest.AddrPort(nc.RemoteAddr()), sessions: make(map[uint16]*session)}
	c.space.L = &c.mu
	encrypted := nc
	if cfg != nil {
		c.nc = tls.Server(budget, cfg)
		encrypted = c.nc
	}
	budget.Allow(s.limits.Handshake)
	budget.Charge(&connlimit.Meter{Pool: s.pools.handshakeData, Holder: place.Holder()})
	if !s.add(c) {
		place.Close()
		return
	}
	deadline := time.Now().Add(s.limits.HandshakeTime)
	patience := time.AfterFunc(s.limits.HandshakeTime, func() {
		c.Close(Errorf(ConnectionForced, "the client did not authenticate within %v", s.limits.HandshakeTime))
	})
	c.prolong = func(d time.Duration) {
		if patience.Stop() {
			patience.Reset(d)
			c.nc.SetDeadline(time.Now().Add(d))
		}
	}
	c.trust = func() {
		patience.Stop()
		budget.Lift()
		place.Admit()
	}
	s.wg.Add(1)
	go func() {
		defer s.wg.Done()
		if err := c.openUntil(deadline, protocol, encrypted); err != nil {
			patience.Stop()
			// The timer may have fired already. It must not start a writer that Shutdown does not wait for.
			c.mu.Lock()
			c.closing, c.closed = true, true
			c.mu.Unlock()
			s.remove(c)
			s.tellRefused(c, protocol, err)
			c.nc.Close()
			budget.Lift()
			place.Admit()
			return
		}
		// A handshake takes a large stack, which a connection would keep.
		s.wg.Go(func() {
			c.run()
			c.Trust() // gives the place back, if nobody has
		})
	}()
}

func (c *Conn) openUntil(deadline time.Time, protocol string, encrypted net.Conn) error {
	c.nc.SetDeadline(deadline)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	if err := c.open(ctx, protocol, encrypted); err != nil {
		return err
	}
	return c.nc.SetDeadline(time.Time{})
}

// open exchanges headers, SASL and open. Certificates are those of the connection that encrypts,
// which is c's own or one below.
func (c *Conn) open(ctx context.Context, protocol string, encrypted net.Conn) error {
	if t, ok := encrypted.(ingest.TLSConn); ok {
		if err := ingest.Handshake(ctx, t); err != nil {
			return fmt.Errorf("TLS handshake: %w", err)
		}
	}
	if t, ok := encrypted.(interface{ ConnectionState() tls.ConnectionState }); ok {
		c.certificates = t.ConnectionState().PeerCertificates
	}
	c.handler = c.s.handler(c, protocol)
	var header [8]byte
	if _, err := io.ReadFull(c.nc, header[:]); err != nil {
		return err
	}
	if bytes.Equal(header[:], headerSASL) {
		if err := c.sasl(ctx); err != nil {
			return err
		}
		if _, err := io.ReadFull(c.nc, header[:]); err != nil {
			return err
		}
	}
	if !bytes.Equal(header[:], headerAMQP) {
		_, _ = c.nc.Write(headerAMQP) // says what would be understood
		return fmt.Errorf("the client is not using a supported AMQP protocol; its first bytes were %q", header)
	}
	if _, err := c.nc.Write(headerAMQP); err != nil {
		return err
	}
	body, err := c.first()
	if err != nil {
		return err
	}
	o, ok := body.(*codec.Open)
	if !ok {
		return Errorf(NotAllowed, "expected an AMQP open frame, found %T", body)
	}
	c.opened = o
	c.maxFrame = int(min(max(o.MaxFrameSize, codec.MinMaxFrame), maxFrame))
	c.beat = time.Duration(o.IdleTimeout) * time.Millisecond / 2
	c.mu.Lock()
	defer c.unlock()
	c.frameLocked(0, &codec.Open{ContainerID: c.s.name, MaxFrameSize: maxFrame, ChannelMax: 1<<16 - 1, IdleTimeout: uint32(c.s.limits.Idle.Milliseconds())})
	c.flushLocked()
	return nil
}

// first reads the frame that comes next.
func (c *Conn) first() (codec.Body, error) {
	_, buf, err := c.readFrame(maxFrame)
	if err != nil {
		return nil, err
	}
	defer c.s.putFrame(buf)
	return codec.ReadBody(bytes.Clone(buf.body))
}

// tellRefused says why a connection did not get as far as open. Those that only went away are
// not worth it: ports are probed all day.
func (s *Server) tellRefused(c *Conn, protocol string, err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) {
		return
	}
	s.metrics.refused.Inc()
	s.log.Info("amqp connection rejected", "remote", c.remote.String(), "err", err)
	if s.refused != nil && !errors.Is(err, ErrReported) {
		s.refused(ingest.Refusal{Listener: ListenerOf(protocol), Remote: c.remote, Cause: "amqp", Err: err})
	}
}

// ListenerOf names the listener by which a connection of the protocol came.
func ListenerOf(protocol string) string {
	if protocol == "amqpws" {
		return "https"
	}
	return "amqps"
}
