package children

import (
	"context"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/uplink"
)

const (
	// hubCall begins the IDs of the calls that come from the hub. The node's IDs, for the calls of the
	// gateway's modules, have no capital letters.
	hubCall = "H"
	// maxCalls is above the number of calls that the hub keeps in flight for one device, so the hub has
	// given up on a call that is forgotten.
	maxCalls = 128
)

// methodCalls are the calls from the hub that a client has not answered.
type methodCalls struct {
	mu   sync.Mutex // guards the following
	open []methodCall
}

type methodCall struct {
	rid    string
	method *uplink.Method
}

func (c *methodCalls) add(rid string, m *uplink.Method) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.open) == maxCalls {
		c.open = slices.Delete(c.open, 0, 1)
	}
	c.open = append(c.open, methodCall{rid, m})
}

// take returns nil for a call that is unknown or was answered.
func (c *methodCalls) take(rid string) *uplink.Method {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.open, func(call methodCall) bool { return call.rid == rid })
	if at < 0 {
		return nil
	}
	m := c.open[at].method
	c.open = slices.Delete(c.open, at, at+1)
	return m
}

// callMethod passes a call from the hub to the client.
func (l *link) callMethod(m *uplink.Method) {
	// The ID is random because a client may answer a call of an earlier connection.
	rid, payload := hubCall+strconv.FormatUint(rand.Uint64(), 36), m.Payload
	m.Payload = nil
	l.methods.add(rid, m)
	if !l.session.Method(rid, m.Name, payload) {
		l.MethodResponse(rid, http.StatusServiceUnavailable,
			[]byte(`{"message":"the gateway could not deliver the call, because the client has not subscribed to this method or is not reading"}`))
	}
}

// MethodResponse implements ingest.Link.
func (l *link) MethodResponse(rid string, status int, payload []byte) {
	if !strings.HasPrefix(rid, hubCall) {
		l.Link.MethodResponse(rid, status, payload)
		return
	}
	if m := l.methods.take(rid); m != nil {
		payload = payload[:min(len(payload), device.MaxMethodPayload+1)] // enough for the hub to refuse it
		l.relay.send(func(ctx context.Context) error { return m.Answer(ctx, status, payload) })
	}
}
