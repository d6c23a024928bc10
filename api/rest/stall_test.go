package rest

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

// pipeWriter is a response with the writes and deadlines of a connection.
type pipeWriter struct{ net.Conn }

func (pipeWriter) Header() http.Header { return http.Header{} }
func (pipeWriter) WriteHeader(int)     {}

func TestACallWhoseClientStallsGivesUpItsPlace(t *testing.T) {
	for name, stall := range map[string]func(*Call) error{
		"sending": func(c *Call) error { _, err := c.Body(100); return err },
		"reading": func(c *Call) error { _, err := c.W.Write([]byte("x")); return err },
	} {
		synctest.Test(t, func(t *testing.T) {
			conn, _ := net.Pipe()
			defer conn.Close()
			pool := share.New(share.Options{Size: 1})
			c := &Call{W: pipeWriter{conn}, R: httptest.NewRequestWithContext(t.Context(), "POST", "/", conn)}
			place, _ := pool.TakeFor(c.ChargeTo(t.Context(), share.User("a"), pool), 1)
			go func() {
				defer place.Release()
				if err := stall(c); !errors.Is(err, share.ErrStalled) {
					t.Errorf("%s: the call got %v", name, err)
				}
			}()
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			if _, err := pool.Wait(ctx, share.User("b"), 1); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestDeepJSONIsRefusedBeforeItIsDecoded(t *testing.T) {
	for depth, want := range map[int]error{maxNesting: nil, maxNesting + 1: device.ErrFormat} {
		if err := DecodeJSON([]byte(strings.Repeat("[", depth)+strings.Repeat("]", depth)), new(any)); !errors.Is(err, want) {
			t.Errorf("%d levels: %v", depth, err)
		}
	}
}
