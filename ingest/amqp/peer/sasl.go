package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// mechanisms are offered for SASL. MSSBCBS and ANONYMOUS leave it to $cbs who the peer is,
// EXTERNAL to its certificate.
var mechanisms = []codec.Symbol{"MSSBCBS", "ANONYMOUS", "PLAIN", "EXTERNAL"}

// errSignIn ends a connection whose password was refused.
var errSignIn = errors.New("the user name or password is not valid")

// ErrReported marks a sign-in error that the handler has reported itself, so that Options.Refused
// is not called for it.
var ErrReported = errors.New("the hub has recorded this failed sign-in in its list of refused connections")

// Negotiator is a Handler with a SASL mechanism of its own. The mechanism is offered last, because
// some clients choose the first mechanism that they know.
type Negotiator interface {
	Handler
	// Mechanism returns the name of the mechanism.
	Mechanism() codec.Symbol
	// Negotiate authenticates a client that has chosen the mechanism and sent response. An error
	// refuses the sign-in.
	Negotiate(x Exchange, response []byte) error
}

// Exchange is a SASL negotiation in progress. It is valid until Negotiate returns.
type Exchange struct{ c *Conn }

// Challenge sends a challenge and returns the client's response.
func (x Exchange) Challenge(challenge []byte) ([]byte, error) {
	if err := x.c.writeSASL(nil, &codec.SASLChallenge{Challenge: challenge}); err != nil {
		return nil, err
	}
	body, err := x.c.first()
	if err != nil {
		return nil, err
	}
	r, ok := body.(*codec.SASLResponse)
	if !ok {
		return nil, fmt.Errorf("the AMQP sign-in failed: expected a SASL response frame, found %T", body)
	}
	return r.Response, nil
}

// Allow gives the client d from now to finish the handshake, in place of Limits.HandshakeTime.
func (x Exchange) Allow(d time.Duration) { x.c.prolong(d) }

// sasl lets the peer sign in.
func (c *Conn) sasl(ctx context.Context) error {
	offered := mechanisms
	negotiator, negotiates := c.handler.(Negotiator)
	if negotiates {
		offered = append(slices.Clip(offered), negotiator.Mechanism())
	}
	if err := c.writeSASL(headerSASL, &codec.SASLMechanisms{Mechanisms: offered}); err != nil {
		return err
	}
	body, err := c.first()
	if err != nil {
		return err
	}
	init, ok := body.(*codec.SASLInit)
	if !ok {
		return Errorf(NotAllowed, "expected a SASL init frame, found %T", body)
	}
	switch {
	case !slices.Contains(offered, init.Mechanism):
		err = fmt.Errorf("the SASL mechanism %q is not supported", init.Mechanism)
	case init.Mechanism == "PLAIN":
		err = c.plain(ctx, init.Response)
	case negotiates && init.Mechanism == negotiator.Mechanism():
		err = negotiator.Negotiate(Exchange{c}, init.Response)
	}
	if err != nil {
		outcome := codec.SASLOutcome{Code: codec.SASLAuth}
		if transient(err) {
			outcome.Code = codec.SASLTransient
		}
		_ = c.writeSASL(nil, &outcome) // the connection ends with err in any case
		return err
	}
	return c.writeSASL(nil, &codec.SASLOutcome{Code: codec.SASLOK})
}

func (c *Conn) plain(ctx context.Context, response []byte) error {
	part := bytes.Split(response, []byte{0})
	if len(part) != 3 {
		return errSignIn
	}
	if err := c.handler.Plain(ctx, string(part[1]), string(part[2])); err != nil {
		return fmt.Errorf("%w: %w", errSignIn, err)
	}
	return nil
}

func (c *Conn) writeSASL(before []byte, body codec.Body) error {
	b, at := codec.BeginFrame(bytes.Clone(before), codec.FrameSASL, 0)
	_, err := c.nc.Write(codec.EndFrame(body.Append(b), at))
	return err
}
