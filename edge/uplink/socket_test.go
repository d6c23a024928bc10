package uplink

import (
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest/websocket"
)

// The AMQP library sets a write deadline of "now" before each heartbeat. A hub asks for a heartbeat
// only every two minutes, so no test with a hub sends one.
func TestASocketOutlivesTheLibrarysDeadlines(t *testing.T) {
	server := httptest.NewTLSServer(&websocket.Handler{Protocols: map[string]func(net.Conn){"AMQPWSB10": func(c net.Conn) {
		defer c.Close()
		_, _ = io.Copy(c, c)
	}}})
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	c := New(Options{Connection: credential.ConnectionString{HostName: server.Listener.Addr().String()}, RootCAs: roots,
		Proxy: func(*http.Request) (*url.URL, error) { return nil, nil }})
	s, err := c.openSocket(t.Context(), func(error) {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for range 20 {
		_ = s.SetWriteDeadline(time.Now())
		_ = s.SetReadDeadline(time.Now())
		if _, err := s.Write([]byte{1}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(s, make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
}
