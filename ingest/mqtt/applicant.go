package mqtt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
)

// applicant is the connection of a device that registers with the provisioning service.
//
// It shares the handshake, the writer, the sweep and the drain with the connections of devices. It
// has its own reader (applicant_read.go), so that telemetry pays nothing for it, and so that no
// packet can reach code that expects an ingest.Link. The hub never learns of the connection, which
// therefore takes over no session and is no device's presence. A will and a request for a
// persistent session are ignored.
//
// The reader handles one request at a time and reads nothing meanwhile, so a connection holds one
// request at most.
type applicant struct {
	*conn
	who    ingest.Applicant
	ctx    context.Context // ends the request in flight
	cancel context.CancelFunc
	hold   time.Duration // least time from a request to its response

	// Owned by the reader's goroutine.
	early   []byte // what arrived together with CONNECT and is still unread
	qos     byte   // of the subscription to the responses
	lastID  uint16 // packet ID of the last response
	unacked int    // responses that wait for a PUBACK
}

// admitApplicant finishes the handshake of a client that wants to register. It returns the errors of
// Server.admit.
func (s *Server) admitApplicant(ctx context.Context, c *conn, msg *connect, budget *connlimit.Budget, who ingest.Applicant) error {
	c.clientID = visible(registrationsWord + "/" + who.ID)
	if err := s.registrar.Authenticate(ctx, &who); errors.Is(err, ingest.ErrUnauthorized) {
		return &recorded{&refusalCause{refuseAuth, err}}
	} else if err != nil {
		return &recorded{&refusalCause{refuseOther, err}}
	}
	msg.applicant = true
	c.negotiate(msg)
	c.expires = s.clock().Add(s.limits.RegistrationTime).UnixNano()
	a := &applicant{conn: c, who: who, early: slices.Clone(c.buf[c.r:c.w])}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	if isJavaApplicant(msg.userName) {
		a.hold = javaHold
	}
	c.applicant = a
	c.release()

	budget.Lift()
	c.nc.SetDeadline(time.Time{})
	c.busy.Store(true)
	if !s.add(c) {
		a.cancel()
		return refuseOther
	}
	if !c.admit(msg.connack(nil, false, false, s)) {
		s.remove(c)
		a.cancel()
		return refuseOther
	}
	s.metrics.accepted()
	if oldest := s.applicants.Add(a.who.ID, a); oldest != nil {
		oldest.Close(ingest.ReasonTakenOver)
	}
	s.wg.Add(1)
	go a.run()
	return nil
}

// javaHold delays the responses to the SDK for Java. That SDK begins to wait only after it has
// published a request, and misses a response that arrives sooner, as it does in a local network.
const javaHold = 250 * time.Millisecond

// recorded is a refusal that the registrar has already recorded with its exact cause.
type recorded struct{ error }

func (r *recorded) Unwrap() error { return r.error }

// run is the reader's goroutine, from CONNACK to the end of the connection.
func (a *applicant) run() {
	s := a.s
	defer s.wg.Done()
	a.announce(0) // sends the CONNACK
	a.close(asViolation(a.serve()))
	s.applicants.Remove(a.who.ID, a)
	s.remove(a.conn)
	a.mu.Lock()
	cause, about := a.cause, a.detail
	a.mu.Unlock()
	s.metrics.ended(cause.reason)
	switch cause.reason {
	case ingest.ReasonProtocol, ingest.ReasonForbidden, ingest.ReasonTooLarge:
		s.metrics.refuse(cause.label)
		s.log.Info("mqtt connection ended", "client", a.clientID, "reason", string(cause.reason), "cause", cause.label, "about", about)
		s.tellRefused(a.conn, cause.label, errors.New("disconnected because "+a.explain(cause, about)))
	}
}

// explain returns the cause and the remedy of a mistake that ended the connection.
func (a *applicant) explain(cause *violation, about string) string {
	switch cause {
	case errUnknownTopic, errForeignTopic, errTopicSize:
		return fmt.Sprintf(`the device published to "%s" while it was registering; publish to %s/?$rid=1, and connect to the assigned hub to send telemetry`, about, topicRegister)
	case errQoS:
		return fmt.Sprintf(`the device published to "%s" with QoS 2; register with QoS 0 or 1`, about)
	}
	return fmt.Sprintf("the device sent an invalid MQTT packet (%s); check the device's MQTT client", cause.label)
}

// applicantGrace is how long a drain waits for the answer to a request in flight. Every step of a
// registration can be repeated, so another node finishes a request that is canceled.
const applicantGrace = time.Second
