package mqtt

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/users"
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
	c.level, c.mqtt31, c.bridge = msg.level, msg.mqtt31, msg.bridge
	if scope, id, ok := parseApplicantName(msg.userName, msg.clientID); ok && err == nil && s.registrar != nil {
		return s.admitApplicant(ctx, c, &msg, budget, ingest.Applicant{
			Protocol: protocol, Listener: c.listener, Scope: scope, ID: id, Remote: ingest.AddrPort(c.nc.RemoteAddr()),
			Token: msg.password, PeerCertificates: state.PeerCertificates,
		})
	}
	msg.broker = s.broker != nil
	confidential := state.HandshakeComplete || s.plainPasswords
	if err == nil && users.LooksLikeSecret(msg.password) {
		return s.admitUser(ctx, c, &msg, budget, confidential)
	}
	if err != nil {
		c.clientID = visible(msg.client())
		return err
	}

	asDevice := func() error {
		if msg.broker {
			msg.nameByCertificate(state.PeerCertificates)
		}
		cred, err := msg.identify(s.generic, confidential)
		if err != nil {
			c.clientID = visible(msg.client())
			return err
		}
		c.clientID = msg.client()
		cred.Protocol, cred.PeerCertificates, cred.Remote = protocol, state.PeerCertificates, ingest.AddrPort(c.nc.RemoteAddr())
		return s.admitDevice(ctx, c, &msg, budget, cred)
	}
	if s.logins == nil {
		return asDevice()
	}
	return s.admitPlain(ctx, c, &msg, budget, confidential, len(state.PeerCertificates) > 0, asDevice)
}

// admitDevice finishes the handshake of a device or module. It returns the errors of admit.
func (s *Server) admitDevice(ctx context.Context, c *conn, msg *connect, budget *connlimit.Budget, cred ingest.Credentials) (err error) {
	c.id = identity{cred.DeviceID, cred.ModuleID}
	c.java = isJava(cred.Agent)
	if c.will, err = msg.will(c.id, s.generic, s.wrapValues); err != nil {
		c.clientID = visible(c.clientID)
		return err
	}
	c.willDelay = msg.willProps.willDelay
	c.negotiate(msg)
	if msg.broker && (msg.generic || msg.level == level5) {
		c.member = newMember(msg)
	}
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
	s.awaitPrevious(c.clientID)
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
	present, err := c.joinAtConnect(ctx, msg)
	if err != nil {
		link.Close(ingest.ReasonBusy, nil)
		return err
	}
	budget.Lift()
	return s.register(c, msg, present)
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

// register makes an admitted connection the one of its client id. present is the flag of CONNACK.
func (s *Server) register(c *conn, msg *connect, present bool) error {
	c.nc.SetDeadline(time.Time{})
	now := s.now()
	c.lastSeen.Store(int64(now))
	c.busy.Store(true)
	c.expectReplay(msg)
	if !s.add(c) {
		c.abandon(ingest.ReasonShutdown)
		return refuseOther
	}
	if !c.admit(msg.connack(nil, present, s.generic, s)) {
		s.remove(c)
		c.abandon(c.reason)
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
	if session := c.brokerSession(); session != nil {
		session.Resume()
	}
	s.wg.Add(1)
	if c.polled {
		c.socket.Start()
	} else {
		go c.run()
	}
	return nil
}

// abandon tells the hub and the broker that a connection has ended before its CONNACK.
func (c *conn) abandon(reason ingest.Reason) {
	c.leaveBroker(reason, false)
	if c.link != nil {
		c.link.Close(reason, nil)
	}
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
