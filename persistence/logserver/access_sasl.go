package logserver

import (
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// login is one authentication of a connection. After the handshake there is
// an exchange until it has succeeded; a failed one ends the connection.
type login struct {
	exchange  *access.Exchange
	mechanism string // of the last that succeeded
	bare      bool   // the messages of the exchange come without requests
}

// saslHandshake names the mechanism. On a connection that is authenticated it
// begins again (KIP-368).
func (s *server) saslHandshake(r *request) (kmsg.Response, error) {
	req := r.body.(*kmsg.SASLHandshakeRequest)
	resp := r.response().(*kmsg.SASLHandshakeResponse)
	resp.SupportedMechanisms = access.Mechanisms()
	l := &r.conn.session.login
	l.exchange, l.bare = nil, false
	if !slices.Contains(access.Mechanisms(), req.Mechanism) {
		s.opts.Logger.Warn("a Kafka client requested an unsupported SASL mechanism and cannot sign in; configure the client with one of the offered mechanisms", "remote", r.conn.nc.RemoteAddr().String(),
			"mechanism", req.Mechanism, "offered", access.Mechanisms())
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		return resp, nil
	}
	e, err := s.guard.users.Begin(req.Mechanism, rand.Reader)
	if err != nil {
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		return resp, nil
	}
	e.Accounts = func(name string) (*access.Account, error) { return s.findAccount(r.conn.ctx, name) }
	l.exchange, l.bare = e, r.header.version == 0
	return resp, nil
}

// saslAuthenticate takes a message of the mechanism. The answer to a wrong one
// waits, which makes guessing slow, and is the last on the connection.
func (s *server) saslAuthenticate(r *request) (kmsg.Response, error) {
	req := r.body.(*kmsg.SASLAuthenticateRequest)
	resp := r.response().(*kmsg.SASLAuthenticateResponse)
	resp.SASLAuthBytes = []byte{}
	session := &r.conn.session
	e := session.login.exchange
	if e == nil {
		resp.ErrorCode = kerr.IllegalSaslState.Code
		resp.ErrorMessage = kmsg.StringPtr("SaslAuthenticate was sent before SaslHandshake; start with the handshake")
		return resp, nil
	}
	answer, done, err := e.Step(req.SASLAuthBytes)
	if errors.Is(err, errAccountsUnknown) {
		s.opts.Logger.Warn("cannot check the login of a Kafka client; the client has to try again", "error", err)
		return nil, err
	}
	if done && session.login.mechanism != "" {
		// Rights don't change in the middle of a connection.
		switch {
		case session.principal() != e.Principal():
			err = errors.New("cannot re-authenticate as a different user; open a new connection")
		case session.login.mechanism != e.Mechanism():
			err = errors.New("cannot re-authenticate with a different SASL mechanism; open a new connection")
		}
	}
	if done && err == nil {
		err = s.admitUser(r.conn, e.Principal())
	}
	if err != nil {
		return s.saslFailed(r, resp, e, err)
	}
	resp.SASLAuthBytes = answer
	if done {
		session.login = login{mechanism: e.Mechanism()}
		if limited := connlimit.Of(r.conn.nc); limited != nil {
			limited.Admit()
		}
	}
	return resp, nil
}

func (s *server) saslFailed(r *request, resp *kmsg.SASLAuthenticateResponse, e *access.Exchange, err error) (kmsg.Response, error) {
	c := r.conn
	c.session.admit(access.Principal{}) // nothing more is served
	c.session.login = login{}
	s.opts.Logger.Warn("a Kafka client failed to authenticate; check the client's user name, password and SASL mechanism", "remote", c.nc.RemoteAddr().String(), "user", e.Name(), "mechanism", e.Mechanism(), "error", err)
	text := "Authentication failed: " + err.Error()
	if errors.Is(err, access.ErrCredentials) {
		text = "Authentication failed with " + e.Mechanism() + ": wrong user name or password; correct the client's credentials"
	}
	resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
	resp.ErrorMessage = &text
	if !sleep(r.ctx, s.guard.wrong(c, time.Now())) {
		return nil, r.ctx.Err()
	}
	r.slot.last = true
	return resp, nil
}
