package ingest

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"testing"
)

func TestAnAbandonedHandshakeDiffersFromAPortProbe(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	abandon := func(lastWords string) func(net.Conn) {
		return func(c net.Conn) {
			_ = tls.Client(c, &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error {
				_, _ = io.WriteString(c, lastWords)
				return c.Close()
			}}).Handshake()
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for name, tt := range map[string]struct {
		act  func(net.Conn)
		want error
	}{
		"no alert":             {abandon(""), ErrHandshakeAbandoned},
		"an unencrypted alert": {abandon("\x15\x03\x03\x00\x02\x02\x30"), ErrHandshakeAbandoned},
		"a port probe":         {func(c net.Conn) { c.Close() }, io.EOF},
	} {
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- Handshake(t.Context(), tls.Server(server, certified.TLS)) }()
		tt.act(client)
		if err := <-done; !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
		server.Close()
	}
}
