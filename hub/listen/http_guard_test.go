package listen

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/internal/connlimit"
)

// pipes is a listener without a network.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}
func (p *pipes) Close() error   { close(p.closed); return nil }
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// guarded serves a handler behind the guard, in a bubble of its own time, and gives
// test what opens a connection.
func guarded(t *testing.T, places int, h http.HandlerFunc, test func(t *testing.T, dial func(request string) *bufio.Reader)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
		s := &http.Server{Handler: GuardHTTP(h, BodyPatience), ConnContext: WithPlace, ReadHeaderTimeout: 10 * time.Second}
		ended := make(chan error, 1)
		go func() { ended <- s.Serve(connlimit.New(places, nil).Listener(l)) }()
		var open []net.Conn
		test(t, func(request string) *bufio.Reader {
			client, server := net.Pipe()
			open = append(open, client)
			l.conns <- server
			if request != "" {
				go io.WriteString(client, request)
			}
			return bufio.NewReader(client)
		})
		for _, c := range open {
			c.Close()
		}
		s.Close()
		if err := <-ended; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
}

func TestABodyThatNeverComesIsAnswered(t *testing.T) {
	const post = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 100\r\n\r\n"
	for _, tc := range []struct {
		rule    string
		request string
		handler http.HandlerFunc
		status  string
		within  time.Duration
	}{
		{"that the handler does not want", post, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }, "401", time.Second},
		{"that the handler reads", post + "a part", func(w http.ResponseWriter, r *http.Request) {
			if _, err := io.ReadAll(r.Body); err != nil {
				w.WriteHeader(http.StatusBadRequest)
			}
		}, "400", BodyPatience + time.Second},
	} {
		t.Run(tc.rule, func(t *testing.T) {
			guarded(t, 10, tc.handler, func(t *testing.T, dial func(string) *bufio.Reader) {
				began := time.Now()
				answer, err := io.ReadAll(dial(tc.request))
				if err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 "+tc.status) {
					t.Errorf("%q, %v", answer, err)
				}
				if took := time.Since(began); took > tc.within {
					t.Errorf("answered and closed after %v", took)
				}
			})
		})
	}
}

func TestAHandlerTakesItsTimeAfterTheBody(t *testing.T) {
	guarded(t, 1, func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(r.Body)
		select {
		case <-r.Context().Done():
			t.Error("the request was ended with its body")
		case <-time.After(10 * BodyPatience):
		}
		fmt.Fprint(w, string(b), err)
	}, func(t *testing.T, dial func(string) *bufio.Reader) {
		r := dial("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbody")
		if answer, err := io.ReadAll(r); err != nil || !strings.HasSuffix(string(answer), "body<nil>") {
			t.Errorf("%q, %v", answer, err)
		}
	})
}

func TestSilentConnectionsLeaveRoomForRequests(t *testing.T) {
	guarded(t, 3, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) },
		func(t *testing.T, dial func(string) *bufio.Reader) {
			for range 3 {
				dial("")
			}
			began := time.Now()
			answer, err := io.ReadAll(dial("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"))
			if err != nil || !strings.HasPrefix(string(answer), "HTTP/1.1 204") {
				t.Errorf("%q, %v", answer, err)
			}
			// Later their time for a request is over, which strangers renew.
			if waited := time.Since(began); waited > 2*connlimit.Patience {
				t.Errorf("a request waited %v for a place", waited)
			}
		})
}
