package mqtt

import (
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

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

	// MQTT.js, and so Zigbee2MQTT, gives up after any refusal, but reconnects after a closed connection.
	ofLogin := strings.HasPrefix(c.clientID, bus.Login.String()+" ") // no device ID has a space
	if ofLogin && no.v3 == connUnavailable {
		return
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
