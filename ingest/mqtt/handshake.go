package mqtt

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// handshake leads a connection from accept to CONNACK. Then the poller takes it over,
// or a new goroutine with a small stack reads on.
func (s *Server) handshake(c *conn, place *connlimit.Conn, cfg *tls.Config, protocol string) {
	defer s.wg.Done()
	c.listener = listenerOf(cfg, protocol)
	budget := &connlimit.Budget{Conn: place}
	budget.Charge(&connlimit.Meter{Pool: s.handshakeData, Holder: place.Holder()})
	budget.Allow(2 * preAuth)  // without TLS, firstPacket enforces the limit
	first := io.Reader(budget) // c.nc has methods that the budget has not
	if cfg != nil {
		budget.Allow(preAuth)
		c.nc = tls.Server(budget, cfg)
		first = c.nc
	}
	deadline := time.Now().Add(s.limits.HandshakeTime)
	c.nc.SetDeadline(deadline)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	err := s.admit(ctx, c, first, budget, protocol)

	s.mu.Lock()
	delete(s.pending, c)
	s.mu.Unlock()
	place.Admit()
	s.metrics.handshakes.Dec()

	if err == nil {
		return
	}
	defer budget.Lift()
	c.release()
	var no *refusal
	if !errors.As(err, &no) {
		reason := handshakeFailure(err)
		if place.Replaced() {
			reason = "replaced"
		}
		s.metrics.failed(reason)
		if isWorthTelling(err) && reason != "replaced" {
			s.tellRefused(c, reason, err)
			if !isTold(err) {
				s.log.Info("mqtt handshake failed", "client", c.clientID, "cause", reason, "remote", c.nc.RemoteAddr().String(), "err", err)
			}
		}
		c.nc.Close()
		return
	}
	s.metrics.rejected(no.label)
	s.log.Info("mqtt connect rejected", "client", c.clientID, "cause", no.label, "remote", c.nc.RemoteAddr().String(), "err", err)
	if told := (*recorded)(nil); !errors.As(err, &told) {
		s.tellRefused(c, no.label, err)
	}
	s.deny(c, place.Holder(), no, s.refusalDelay(c, no, err))
}

// tellRefused passes a failed sign-in or a forced disconnect on to Options.Refused.
func (s *Server) tellRefused(c *conn, cause string, err error) {
	if s.refused != nil {
		s.refused(ingest.Refusal{Listener: c.listener, Client: c.clientID, Remote: ingest.AddrPort(c.nc.RemoteAddr()), Cause: cause, Err: err})
	}
}

// listenerOf names the listener that a connection came by.
func listenerOf(cfg *tls.Config, protocol string) string {
	switch {
	case protocol != "mqtt":
		return "https"
	case cfg != nil:
		return "mqtts"
	}
	return "mqtt"
}

// admit runs the handshake. The error is a *refusal when the client shall have
// a CONNACK. After success the connection lives on by itself.
func (s *Server) admit(ctx context.Context, c *conn, first io.Reader, budget *connlimit.Budget, protocol string) error {
	state, err := completeTLS(ctx, c.nc)
	if err != nil {
		return err
	}
	packet, err := c.firstPacket(first)
	if err != nil {
		return err
	}
	msg, err := decodeConnect(packet, s.generic)
	c.level, c.mqtt31 = msg.level, msg.mqtt31
	if scope, id, ok := parseApplicantName(msg.userName, msg.clientID); ok && err == nil && s.registrar != nil {
		return s.admitApplicant(ctx, c, &msg, budget, ingest.Applicant{
			Protocol: protocol, Listener: c.listener, Scope: scope, ID: id, Remote: ingest.AddrPort(c.nc.RemoteAddr()),
			Token: msg.password, PeerCertificates: state.PeerCertificates,
		})
	}
	var cred ingest.Credentials
	if err == nil {
		cred, err = msg.identify(s.generic, state.HandshakeComplete)
	}
	if err != nil {
		c.clientID = visible(msg.client())
		return err
	}
	c.clientID = msg.client()
	cred.Protocol, cred.PeerCertificates, cred.Remote = protocol, state.PeerCertificates, ingest.AddrPort(c.nc.RemoteAddr())
	c.id = identity{cred.DeviceID, cred.ModuleID}
	c.java = isJava(cred.Agent)
	if c.will, err = msg.will(c.id, s.generic); err != nil {
		c.clientID = visible(c.clientID)
		return err
	}
	c.willDelay = msg.willProps.willDelay
	c.negotiate(&msg)
	cred.Silence, cred.CleanStart, cred.SessionExpiry, cred.Commands = c.keepAliveTimeout, msg.clean, c.expiry, c.window

	link, err := s.hub.Connect(ctx, cred, c)
	if err != nil && msg.generic && secret.MatchString(c.clientID) {
		// A key can be a valid device ID, and the hub's error would put it into the log.
		c.clientID = visible(c.clientID)
		return refusalOf(err).withCause("the MQTT user name looks like a key; use the device ID as the user name and the device's key as the password")
	}
	if err != nil {
		return &refusalCause{refusalOf(err), err}
	}
	c.link = link
	if text, ok := link.Resumed(); ok {
		if c.subs, c.resumed = decodeSubscriptions(text); !c.resumed {
			s.log.Warn("starting a new mqtt session because the stored subscriptions cannot be read; the device must subscribe again", "client", c.clientID)
		}
	}
	if e := link.Expires(); !e.IsZero() {
		c.expires = e.UnixNano()
		if c.expires <= s.clock().UnixNano() {
			c.Close(ingest.ReasonExpired)
		}
	}
	budget.Lift()
	return s.register(c, &msg)
}

// negotiate sets the limits that the client has asked for in CONNECT.
func (c *conn) negotiate(msg *connect) {
	c.window = msg.commandWindow()
	c.expiry = msg.sessionExpiry(&c.s.limits)
	c.keepAliveTimeout = time.Duration(msg.grantedKeepAlive()) * 1500 * time.Millisecond
	c.maxOut = 1 << 28
	if msg.props.has(propMaximumPacket) {
		c.maxOut = int(min(msg.props.maximumPacket, 1<<28))
	}
}

// register makes an admitted connection the one of its client id.
func (s *Server) register(c *conn, msg *connect) error {
	c.nc.SetDeadline(time.Time{})
	now := s.now()
	c.lastSeen.Store(int64(now))
	c.busy.Store(true)
	if !s.add(c) {
		c.link.Close(ingest.ReasonShutdown, nil)
		return refuseOther
	}
	if !c.admit(msg.connack(nil, c.resumed, s.generic, &s.limits)) {
		s.remove(c)
		c.link.Close(c.reason, nil)
		switch c.reason {
		case ingest.ReasonDisabled, ingest.ReasonExpired:
			return refuseAuth
		}
		return refuseOther
	}
	s.metrics.accepted()
	c.attach()
	c.resolveWill()
	c.announce(0)
	c.resumeInputs()
	s.wg.Add(1)
	if c.polled {
		c.socket.Start()
	} else {
		go c.run()
	}
	return nil
}

// firstPacket reads the first packet, which must be a CONNECT of bounded size.
func (c *conn) firstPacket(from io.Reader) ([]byte, error) {
	c.buf = make([]byte, idleBufferSize)
	for {
		n, err := from.Read(c.buf[c.w:])
		c.w += n
		if c.w > 0 && c.buf[0] != typeConnect<<4 {
			return nil, errFirstPacket
		}
		h, ok, herr := parseHeader(c.buf[:c.w])
		if herr != nil {
			return nil, herr
		}
		if ok && h.length > preAuth {
			return nil, errPacketSize
		}
		if ok && c.w >= h.size+h.length {
			c.r = h.size + h.length
			return c.buf[h.size:c.r], nil
		}
		if err != nil {
			return nil, err
		}
		if ok {
			c.ensureBuffer(h.size + h.length)
		}
	}
}

// refusalDelay is how long a refused client waits for its answer. Addresses that were wrong
// too often wait, and devices that connect too often until they may again, since
// some would try at once.
func (s *Server) refusalDelay(c *conn, no *refusal, err error) time.Duration {
	var t *ingest.Throttled
	if errors.As(err, &t) {
		return min(t.Wait, maxRefusalDelay)
	}
	if no.v3 == connUnavailable {
		return 0
	}
	return s.failures.add(ingest.AddrPort(c.nc.RemoteAddr()).Addr(), s.now())
}

// maxRefusalDelay is less than the patience of any client.
const maxRefusalDelay = 5 * time.Second

// deny sends the CONNACK that says no, after a while if the client is to wait for it:
// without a slot of the handshakes, and while too many wait the others are closed
// without an answer.
func (s *Server) deny(c *conn, from share.Holder, no *refusal, after time.Duration) {
	defer c.nc.Close()
	lease, full := s.delays.Take(from, 1)
	defer lease.Release()
	if after > 0 {
		if full != nil {
			return
		}
		s.metrics.delayed.Inc()
		t := time.NewTimer(after)
		defer t.Stop()
		select {
		case <-t.C:
		case <-s.stop:
			return
		}
	}
	c.nc.SetDeadline(time.Now().Add(denyTime))
	if _, err := c.nc.Write(appendRefusal(nil, c.level, no)); err != nil {
		return
	}
	// A close with unread bytes would reset the connection and could take the
	// answer with it.
	if half, ok := c.nc.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil && full == nil {
		_, _ = io.CopyN(io.Discard, c.nc, preAuth)
	}
}

// denyTime is how long a refused client has to read its answer and go.
const denyTime = time.Second

// completeTLS completes the TLS handshake and returns its state, which is zero without TLS.
func completeTLS(ctx context.Context, nc net.Conn) (tls.ConnectionState, error) {
	if t, ok := nc.(ingest.TLSConn); ok {
		if err := ingest.Handshake(ctx, t); err != nil {
			return tls.ConnectionState{}, &tlsFailure{err}
		}
	}
	if t, ok := nc.(interface{ ConnectionState() tls.ConnectionState }); ok {
		return t.ConnectionState(), nil
	}
	return tls.ConnectionState{}, nil
}

type tlsFailure struct{ err error }

func (e *tlsFailure) Error() string { return "TLS handshake: " + e.err.Error() }
func (e *tlsFailure) Unwrap() error { return e.err }

// handshakeFailure is the metric's label for a handshake without an answer.
func handshakeFailure(err error) string {
	var t *tlsFailure
	var n net.Error
	switch {
	case errors.Is(err, connlimit.ErrBudget):
		return "budget"
	case errors.Is(err, connlimit.ErrTurnedAway):
		return "turned_away"
	case errors.As(err, &n) && n.Timeout():
		return "timeout"
	case errors.As(err, &t):
		return "tls"
	}
	return asViolation(err).label
}

// isWorthTelling reports whether anybody wants to know of a handshake without an answer. Those
// that only went away or fell silent are not worth it: ports are probed all day.
func isWorthTelling(err error) bool {
	var n net.Error
	var said *net.OpError
	switch {
	case errors.As(err, &said) && said.Op == "remote error": // the client's own alert
		return true
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, &n):
		return false
	}
	return true
}

// isTold reports whether the log has the failure already: crypto/tls ends so what whoever made
// the configuration has told of, with what helps.
func isTold(err error) bool {
	var t *tlsFailure
	return errors.As(err, &t) && strings.Contains(err.Error(), "client offered")
}
