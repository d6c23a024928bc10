package uplink

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/coder/websocket"
)

// socket is the WebSocket below the AMQP connection. It detects a half-open link: the hub sends
// heartbeats, so a long silence means that the link is gone.
type socket struct {
	net.Conn
	ws      *websocket.Conn
	silence time.Duration
	timer   *time.Timer
}

// openSocket connects to the hub. lost is called if the hub falls silent.
func (c *Client) openSocket(ctx context.Context, lost func(error)) (*socket, error) {
	ws, response, err := websocket.Dial(ctx, c.origin+"/$iothub/websocket", //nolint:bodyclose // Dial closes the body
		&websocket.DialOptions{HTTPClient: c.sockets, Subprotocols: []string{"AMQPWSB10"}})
	if response != nil {
		c.clock.learn(response)
	}
	switch {
	case err != nil && response != nil && response.StatusCode != http.StatusSwitchingProtocols:
		return nil, fmt.Errorf("%s responded with %s instead of opening a WebSocket", c.origin, response.Status)
	case err != nil:
		return nil, fmt.Errorf("cannot connect to %s: %w", c.origin, withoutURL(err))
	}
	s := &socket{Conn: websocket.NetConn(context.Background(), ws, websocket.MessageBinary), ws: ws, silence: c.o.silence()}
	s.timer = time.AfterFunc(s.silence, func() {
		lost(fmt.Errorf("the hub has sent nothing for %v, so the gateway treats the connection as lost", s.silence))
	})
	return s, nil
}

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if err == nil {
		s.timer.Reset(s.silence)
	}
	return n, err
}

// SetReadDeadline ignores the AMQP library's deadline, which allows for four missed heartbeats.
func (s *socket) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline ignores the AMQP library's deadline. A write may take long on a slow link, or
// while the hub's log is stalled. With its write timeout turned off, the library would also give
// each of its heartbeats a deadline that has already passed.
func (s *socket) SetWriteDeadline(time.Time) error { return nil }

// Close skips the closing handshake, which would wait for a hub that may be unreachable.
func (s *socket) Close() error {
	s.timer.Stop()
	return s.ws.CloseNow()
}
