package edge_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/children"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
)

// refusingNode refuses each device with the error that is listed for its ID.
type refusingNode map[string]error

func (n refusingNode) Admit(_ context.Context, c ingest.Credentials) (https.Device, error) {
	return nil, n[c.DeviceID]
}

func uplinkFailureIsHiddenFromLimitedUsers(r uplinkRig) {
	const gateway = "overloaded"
	t := r.t
	r.edge(gateway)
	var busy atomic.Bool
	o := r.options(gateway)
	o.Proxy = func(*http.Request) (*url.URL, error) {
		if busy.Load() {
			return nil, errors.New(gateway + " has too many requests in flight")
		}
		return nil, nil
	}
	client := r.run(o)
	r.await(client)
	busy.Store(true)

	refusals := refusingNode{"unknown": device.ErrNotFound, "rekeyed": ingest.ErrUnauthorized}
	h, err := children.Open(r.context(), children.Options{DeviceID: gateway, Node: hubtest.StartNode(t).Node, Uplink: client, Requests: refusals})
	r.must(err)
	t.Cleanup(func() { h.Run(t.Context()) }) // the context has ended by then, so Run only stops the lookups
	for id := range refusals {
		err := h.Verify(r.context(), ingest.Credentials{DeviceID: id})
		if err == nil || strings.Contains(err.Error(), gateway) && !errors.Is(err, ingest.ErrNamesOther) {
			t.Errorf("a limited user would see this about %s: %v", id, err)
		}
	}
}
