package listen

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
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
		port := NewBinder(false).newHTTPPort("https", places)
		s := port.NewServer(h)
		ended := make(chan error, 1)
		go func() { ended <- s.Serve(port.Listener(port.connections.Listener(l), nil, nil)) }()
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
		synctest.Wait()
		if headers, requests := port.headers.Usage(0).Used, port.requests.Usage(0).Used; headers != 0 || requests != 0 {
			t.Errorf("closed connections hold %d bytes of headers and %d requests", headers, requests)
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
		}, "400", strangerPatience + time.Second},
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
		case <-time.After(10 * bodyPatience):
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

func TestAnIdentifiedCallerHasLongerForTheBody(t *testing.T) {
	guarded(t, 10, func(_ http.ResponseWriter, r *http.Request) {
		began := time.Now()
		if err := connlimit.Identify(r.Context(), share.Device("d")); err != nil {
			t.Error(err)
		}
		if _, err := io.ReadAll(r.Body); err == nil || time.Since(began) != bodyPatience {
			t.Errorf("error %v after %v of simulated time", err, time.Since(began))
		}
	}, func(t *testing.T, dial func(string) *bufio.Reader) {
		wantResponse(t, dial("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\n"), 200, "")
	})
}

func wantResponse(t *testing.T, from *bufio.Reader, status int, text string) {
	t.Helper()
	res, err := http.ReadResponse(from, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if body, err := io.ReadAll(res.Body); err != nil || res.StatusCode != status || !strings.Contains(string(body), text) {
		t.Errorf("got %d %q and error %v, want %d %q", res.StatusCode, body, err, status, text)
	}
}

func TestHeadersAreCountedWhileTheyArrive(t *testing.T) {
	const start, refusal = "POST / HTTP/1.1\r\nHost: h\r\n", "limit of 100 headers"
	headers := func(name string, n int) string { return strings.Repeat(name+":\r\n", n) }
	guarded(t, 100, func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }, func(t *testing.T, dial func(string) *bufio.Reader) {
		wantResponse(t, dial(start+headers("a-header-with-a-long-name", 99)+"\r\n"), 200, "")
		wantResponse(t, dial(start+headers("a", 100)+"\r\n"), 431, refusal)
		wantResponse(t, dial(start+headers("a", 10_000)), 431, refusal)
		wantResponse(t, dial(start+"Content-Length: 4000\r\n\r\n"+headers("a", 1000)), 200, "")
		wantResponse(t, dial(start+headers("IotHub-App-a", 1000)+headers("x-ms-meta-a", 1000)+"\r\n"), 200, "")

		pipelined := dial(start + "\r\n" + start + headers("a", 10_000))
		wantResponse(t, pipelined, 200, "")
		wantResponse(t, pipelined, 431, refusal)

		var last *bufio.Reader
		for range 30 {
			last = dial(start + headers("iothub-app-a", 4000))
			synctest.Wait()
		}
		wantResponse(t, last, 503, "request-headers")
		wantResponse(t, dial(start+headers("a", 30)+"\r\n"), 200, "") // from the same address
	})
}

func FuzzHeaderCountIgnoresHowBytesArrive(f *testing.F) {
	f.Add([]byte("GET / HTTP/1.1\r\niothub-app-a: 1\r\nb:\n\r\n"), uint8(2))
	f.Fuzz(func(t *testing.T, head []byte, size uint8) {
		whole, pieces := headerCount{properties: true}, headerCount{properties: true}
		whole.observe(head)
		for piece := range slices.Chunk(head, int(size)+1) {
			pieces.observe(piece)
		}
		if whole.lines != pieces.lines || whole.unpaid != pieces.unpaid {
			t.Errorf("%d lines and %d bytes at once, but %d and %d in pieces", whole.lines, whole.unpaid, pieces.lines, pieces.unpaid)
		}
	})
}

func TestTheDefaultNumberOfConnectionsFollowsTheMemory(t *testing.T) {
	c := &config.Config{}
	c.Limits.HTTPConnections, c.Limits.TotalMemory = 5000, 512<<20
	if got := httpConnections(c, 4); got != 2048 {
		t.Errorf("the default is %d", got)
	}
	c.Origin = map[string]string{"limits.http_connections": "flag"}
	if got := httpConnections(c, 4); got != 5000 {
		t.Errorf("a configured limit became %d", got)
	}
}

func TestOneDeviceCannotKeepAllConnectionsBusy(t *testing.T) {
	guarded(t, 32, func(w http.ResponseWriter, r *http.Request) {
		if err := connlimit.Identify(r.Context(), share.Device(r.Host)); err != nil {
			http.Error(w, err.Error(), http.StatusTooManyRequests)
		} else if r.Host == "greedy" {
			<-r.Context().Done()
		}
	}, func(t *testing.T, dial func(string) *bufio.Reader) {
		var last *bufio.Reader
		for range 32 {
			last = dial("GET / HTTP/1.1\r\nHost: greedy\r\n\r\n")
			synctest.Wait()
		}
		wantResponse(t, last, 429, "device greedy already uses 21")
		wantResponse(t, dial("GET / HTTP/1.1\r\nHost: other\r\n\r\n"), 200, "")
	})
}

func TestAnUpgradeKeepsItsPlaceUntilItIsHandedOver(t *testing.T) {
	var limiter atomic.Pointer[connlimit.Limiter]
	guarded(t, 1, func(w http.ResponseWriter, _ *http.Request) {
		c, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		limiter.Store(httpConnOf(c).port.connections)
		io.WriteString(c, "x") // blocks until the client reads
	}, func(t *testing.T, dial func(string) *bufio.Reader) {
		client := dial("GET / HTTP/1.1\r\nHost: h\r\n\r\n")
		synctest.Wait()
		during := limiter.Load().Taken()
		_, err := client.ReadByte()
		synctest.Wait()
		if after := limiter.Load().Taken(); err != nil || during != 1 || after != 0 {
			t.Errorf("%d places during the hand-over and %d afterwards, error %v", during, after, err)
		}
	})
}
