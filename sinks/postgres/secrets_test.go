package postgres

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestErrorsOmitThePasswordThatAServerRepeats(t *testing.T) {
	const password = "q83vEjRWeJCr"
	rejection := &pgproto3.ErrorResponse{Severity: "FATAL", Code: "28P01", Message: "bad " + password[:9] + "..."}
	for name, responses := range map[string][]pgproto3.BackendMessage{
		"sign-in":   {rejection},
		"statement": {&pgproto3.AuthenticationOk{}, &pgproto3.ReadyForQuery{TxStatus: 'I'}, rejection},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := parseURL("postgres://u:" + password + "@" + scriptedServer(t, responses) + "/db?sslmode=disable")
			if err != nil {
				t.Fatal(err)
			}
			p := newPool(s)
			defer p.close()
			err = p.use(t.Context(), func(c *conn) error { return c.Ping(t.Context()) })
			if err == nil || !strings.Contains(err.Error(), "bad ***...") {
				t.Errorf("got %v", err)
			}
		})
	}
}

// scriptedServer returns the address of a server that sends fixed responses to its first client.
func scriptedServer(t *testing.T, responses []pgproto3.BackendMessage) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var server sync.WaitGroup
	t.Cleanup(func() { l.Close(); server.Wait() })
	server.Go(func() {
		c, err := l.Accept()
		if l.Close(); err != nil {
			return
		}
		defer c.Close()
		backend := pgproto3.NewBackend(c, c)
		if _, err := backend.ReceiveStartupMessage(); err != nil {
			return
		}
		for _, m := range responses {
			backend.Send(m)
		}
		for err := backend.Flush(); err == nil; {
			_, err = backend.Receive() // until the client hangs up
		}
	})
	return l.Addr().String()
}
