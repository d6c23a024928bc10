package verify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device/credential"
)

// session is one connection of a device, over whatever protocol.
type session struct {
	wire
	node  string        // that it is with
	done  chan struct{} // closed when the connection is gone
	hears hearing

	mu      sync.Mutex // guards answers
	answers map[string]func(status int, version int64, body []byte)
}

// wire is what a protocol does for a session. An error says that the connection is broken.
type wire interface {
	// publish sends telemetry; again marks what was sent before. acked runs when the hub has
	// acknowledged it.
	publish(id string, payload []byte, again bool, acked func()) error
	// ask sends a request about the twin, which MQTT's topic names in every protocol.
	ask(topic, rid string, body []byte) error
	// answer answers a method.
	answer(rid string, status int, payload []byte) error
	// settle completes a command.
	settle(number uint16) error
	close()
}

// hearing is what a session hears beside answers. A nil function is not subscribed to.
type hearing struct {
	desired func(version int64, patch []byte)
	method  func(s *session, rid, name string, payload []byte)
	// command gets a command with its message id; the number settles it.
	command func(s *session, number uint16, messageID string)
}

// Protocols of devices.
const (
	MQTT = "mqtt"
	AMQP = "amqp"
)

var errRefused = errors.New("connection refused")

// endpoint is where devices connect.
type endpoint struct {
	node     string
	protocol string
	addr     string
	host     string      // HostName of connection strings
	tls      *tls.Config // nil: without TLS
}

const dialTimeout = 2 * time.Second

// resourceOf returns the path of DEVICE or DEVICE/MODULE in tokens and topics.
func resourceOf(id string) string { return "devices/" + strings.Replace(id, "/", "/modules/", 1) }

// dial connects a device. When it returns, the device gets answers about its twin and
// all that it hears.
func dial(ctx context.Context, e *endpoint, id string, key credential.Key, hears hearing) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var d interface {
		DialContext(ctx context.Context, network, addr string) (net.Conn, error)
	} = &net.Dialer{}
	if e.tls != nil {
		d = &tls.Dialer{Config: e.tls}
	}
	conn, err := d.DialContext(ctx, "tcp", e.addr)
	if err != nil {
		return nil, err
	}
	s := &session{node: e.node, done: make(chan struct{}), hears: hears, answers: map[string]func(int, int64, []byte){}}
	// It lasts longer than any step of the node's clock.
	token := credential.Sign(e.host+"/"+resourceOf(id), time.Now().Add(2*clockSteps[len(clockSteps)-1]), key, "")
	if e.protocol == AMQP {
		err = dialAMQP(ctx, conn, s, e, id, token)
	} else {
		err = dialMQTT(conn, s, e, id, token)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("cannot connect the simulated device %s: %w", id, err)
	}
	return s, nil
}

// patch sends a reported patch; answered runs from the reader.
func (s *session) patch(rid string, patch []byte, answered func(status int, version int64, body []byte)) error {
	return s.request(reportedRequest, rid, patch, answered)
}

// request sends a request about the twin; answered runs from the reader.
func (s *session) request(topic, rid string, body []byte, answered func(status int, version int64, body []byte)) error {
	s.mu.Lock()
	s.answers[rid] = answered
	s.mu.Unlock()
	return s.ask(topic, rid, body)
}

// answered hands an answer about the twin to who has asked.
func (s *session) answered(rid string, status int, version int64, body []byte) {
	s.mu.Lock()
	done := s.answers[rid]
	delete(s.answers, rid)
	s.mu.Unlock()
	if done != nil {
		done(status, version, body)
	}
}

// alive reports whether there is still a connection.
func (s *session) alive() bool {
	select {
	case <-s.done:
		return false
	default:
		return true
	}
}
