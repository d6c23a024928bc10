package mqtt

import (
	"net"
	"runtime"
	"testing"
)

func TestThePollerStartsWithTheFirstSocket(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has a poller")
	}
	f := start(t, Limits{})
	hasPoller := func() bool {
		f.s.mu.Lock()
		defer f.s.mu.Unlock()
		return f.s.poller != nil
	}

	near, far := net.Pipe()
	defer near.Close()
	f.s.ServeConn(far, "mqttws")
	if hasPoller() {
		t.Error("a connection without a socket started the poller")
	}

	c := f.dial()
	c.Send(hello{}.packet())
	c.Expect(typeConnack)
	if !hasPoller() {
		t.Error("a WebSocket that came first left the server without a poller")
	}
}
