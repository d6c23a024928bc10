package server

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/xdg-go/scram"

	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/users"
)

const (
	handshakeTimeout = 15 * time.Second
	// handshakeBytes limits all that a client sends before it has signed in, including TLS.
	handshakeBytes = 32 << 10
	catchUpTimeout = 2 * time.Second
	mechanism      = "SCRAM-SHA-256"
)

// handshake is a connection until its user has signed in.
type handshake struct {
	server     *Server
	raw        *connlimit.Conn
	budget     *connlimit.Budget
	remote     netip.AddrPort
	out        wire.Writer // its connection has TLS once the client has asked for that
	parameters map[string]string
}

// run returns the account that has signed in, or nil if the connection only carried a cancel request.
func (h *handshake) run(ctx context.Context) (*users.Account, error) {
	h.budget = &connlimit.Budget{Conn: h.raw}
	h.budget.Allow(handshakeBytes)
	h.out.Conn = h.budget
	h.raw.SetDeadline(time.Now().Add(handshakeTimeout))
	if !h.server.o.Accepts(h.remote.Addr()) {
		return nil, wire.Errorf(wire.InvalidAuthorization, "%v", errFiltered)
	}
	for secure := false; ; {
		first, err := wire.ReadStartup(h.out.Conn)
		if err != nil {
			return nil, err
		}
		switch m := first.(type) {
		case *pgproto3.CancelRequest: // older clients send it without TLS
			h.raw.Serve()
			h.server.cancel(ctx, m)
			return nil, nil
		case *pgproto3.StartupMessage:
			h.parameters = m.Parameters
			if !secure && !h.isLocal() {
				return nil, wire.Errorf(wire.InvalidAuthorization, "a client on another machine must use TLS; connect with sslmode=verify-full and the hub's CA certificate")
			}
			h.negotiate(m)
			return h.signIn(ctx)
		case *pgproto3.SSLRequest:
			if secure {
				return nil, wire.Errorf(wire.ProtocolViolation, "the connection already uses TLS")
			}
			secure, err = true, h.startTLS(ctx)
		default: // encryption with GSSAPI
			_, err = h.out.Conn.Write([]byte{'N'})
		}
		if err != nil {
			return nil, err
		}
	}
}

func (h *handshake) isLocal() bool { return h.remote.Addr().Unmap().IsLoopback() }

var errTLS = errors.New("the TLS handshake failed")

func (h *handshake) startTLS(ctx context.Context) error {
	if _, err := h.budget.Write([]byte{'S'}); err != nil {
		return err
	}
	secure := tls.Server(h.budget, h.server.o.TLS)
	h.out.Conn = secure
	if err := secure.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("%w: %w", errTLS, err)
	}
	return nil
}

// negotiate tells a client that wants more than protocol 3.0 to do without.
func (h *handshake) negotiate(m *pgproto3.StartupMessage) {
	var options []string
	for name := range m.Parameters {
		if strings.HasPrefix(name, "_pq_.") {
			options = append(options, name)
		}
	}
	if m.ProtocolVersion != pgproto3.ProtocolVersion30 || options != nil {
		// Despite the field's name, PostgreSQL sends the whole version, and libpq expects that.
		h.out.Send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: options})
	}
}

// ask sends a message of the sign-in, and reads the client's answer.
func (h *handshake) ask(question pgproto3.BackendMessage, answer pgproto3.FrontendMessage) error {
	h.out.Send(question)
	if err := h.out.Flush(); err != nil {
		return err
	}
	h.raw.Await()
	f, err := wire.ReadFrame(h.out.Conn, wire.MaxStartup, nil)
	if err != nil {
		return err
	}
	return f.DecodeSASL(answer)
}

func (h *handshake) signIn(ctx context.Context) (*users.Account, error) {
	var first pgproto3.SASLInitialResponse
	if err := h.ask(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{mechanism}}, &first); err != nil {
		return nil, err
	}
	account, known := h.find(ctx)
	v := account.SHA256
	// The name in SCRAM's own message is ignored, as in PostgreSQL.
	verifier, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) {
		return scram.StoredCredentials{KeyFactors: scram.KeyFactors{Salt: string(v.Salt), Iters: v.Iterations}, StoredKey: v.StoredKey, ServerKey: v.ServerKey}, nil
	})
	if err != nil {
		return nil, err
	}
	exchange := verifier.NewConversation()
	challenge, err := exchange.Step(string(first.Data))
	if err != nil || first.AuthMechanism != mechanism {
		return nil, wire.Errorf(wire.ProtocolViolation, "the client's first SCRAM message is not valid; use %s without channel binding", mechanism)
	}
	var final pgproto3.SASLResponse
	if err := h.ask(&pgproto3.AuthenticationSASLContinue{Data: []byte(challenge)}, &final); err != nil {
		return nil, err
	}
	signature, err := exchange.Step(string(final.Data))
	if err != nil || !exchange.Valid() || !known {
		h.delay(ctx)
		return nil, wire.Errorf(wire.InvalidPassword, "password authentication failed for user %.70q; use the secret that gemello user create or gemello user rotate has printed", h.parameters["user"])
	}
	h.out.Send(&pgproto3.AuthenticationSASLFinal{Data: []byte(signature)})
	return &account, nil
}

// find returns the account of the client's user. For an unknown name, it returns false and an account that a client
// cannot tell from a real one, because its salt is always the same, on every node.
func (h *handshake) find(ctx context.Context) (users.Account, bool) {
	o, name := &h.server.o, h.parameters["user"]
	if _, ok := o.Users().Find(name); !ok {
		// Another node may have just created the user. Without the log, this node's copy must do.
		ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		_ = o.CatchUp(ctx)
	}
	a, ok := o.Users().Find(name)
	if !ok {
		a.SHA256 = users.Decoy(h.server.sign("salt " + name))
	}
	return a, ok
}

// sign returns a value that only the nodes of the hub can compute for a text.
func (s *Server) sign(text string) []byte {
	mac := hmac.New(sha256.New, s.o.Key[:])
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// delay slows down a client whose address has sent wrong passwords.
func (h *handshake) delay(ctx context.Context) {
	s := h.server
	s.mu.Lock()
	wait := s.throttle.Wrong(h.raw.Holder().Name, s.o.Now())
	s.mu.Unlock()
	// A connection that reads can be replaced by a newcomer, so those that wait here cannot lock others out.
	if h.raw.SetReadDeadline(time.Now().Add(wait)); ctx.Err() == nil {
		h.raw.Await()
		_, _ = io.Copy(io.Discard, h.budget)
	}
}

// accept tells the client that it has signed in, and lifts the limits of a stranger.
func (h *handshake) accept() error {
	h.raw.Admit()
	h.budget.Lift()
	h.server.metrics.signIns.WithLabelValues(accepted).Inc()
	h.out.Send(&pgproto3.AuthenticationOk{})
	return h.out.Flush()
}

// refuse reports why a client cannot sign in, unless the client has simply left, as psql does to ask for a password.
func (h *handshake) refuse(err error) {
	e, told := errors.AsType[*wire.Error](err)
	cause := "tls"
	if told {
		cause = cmp.Or(causes[e.Code], invalid)
	} else if !errors.Is(err, errTLS) || errors.Is(err, connlimit.ErrTurnedAway) {
		return
	}
	h.server.metrics.signIns.WithLabelValues(cause).Inc()
	r := ingest.Refusal{Listener: "postgres", Remote: h.remote, Cause: "postgres " + cause, Err: err}
	if name := h.parameters["user"]; name != "" {
		r.Client = "user " + printable.Text(fmt.Sprintf("%.70s", name))
	}
	h.server.o.Refused(r)
	if told {
		h.out.Send(e.Response("FATAL"))
		_ = h.out.Flush() // the connection ends anyway
	}
}

// database returns the name that the client has asked for, which means nothing.
func (h *handshake) database() string {
	return wire.Clean(cmp.Or(h.parameters["database"], h.parameters["user"]))
}
