package uplink

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestErrorsOmitTheTokenThatAProxyRepeats(t *testing.T) {
	for name, proxy := range map[string]roundTripper{
		"error page": func(r *http.Request) (*http.Response, error) {
			page := strings.NewReader(r.Header.Get("Authorization"))
			return &http.Response{StatusCode: http.StatusBadGateway, Request: r, Body: io.NopCloser(page)}, nil
		},
		"malformed response": func(r *http.Request) (*http.Response, error) {
			return nil, errors.New(r.Header.Get("Authorization"))
		},
	} {
		c := New(Options{Connection: credential.ConnectionString{HostName: "hub.invalid", DeviceID: "gw"}})
		c.requests.Transport = proxy
		if _, err := c.call(t.Context(), http.MethodGet, "/", nil); err == nil || !strings.Contains(err.Error(), "sig=***&") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// tokenHub treats every link as a link for tokens.
type tokenHub struct {
	eagerHub
	cbs *peer.Requests
}

func (h tokenHub) Attach(l *peer.Link) { h.cbs.Attach(l) }

func TestErrorsOmitTheTokenThatTheHubRepeats(t *testing.T) {
	n := connectTo(t, tokenHub{cbs: peer.NewCBS(func(_, _, token string, done func(error)) { done(errors.New(token)) })})
	var err error
	if n.tokens, err = n.newSender(peer.CBS, amqp.SenderSettleModeSettled, nil); err != nil {
		t.Fatal(err)
	}
	if n.verdicts, err = n.newReceiver(peer.CBS, 1, nil); err != nil {
		t.Fatal(err)
	}
	if err := n.putToken(); err == nil || !strings.Contains(err.Error(), "sig=***&") {
		t.Errorf("got %v", err)
	}
}
