package hubs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/textfile"
)

const (
	apiVersion     = "2021-04-12"
	defaultTimeout = 10 * time.Second
	tokenLifetime  = time.Hour
	maxResponse    = 1 << 20 // a twin with all its sections and their metadata
	maxQuoted      = 300     // bytes of a hub's error message that are repeated

	devices = "devices"
	twins   = "twins"
)

// errDenied means that a hub does not accept the key of the link, or that its policy lacks a permission.
var errDenied = errors.New("access denied")

// client sends requests to the service REST API of one hub.
type client struct {
	name, address, policy string
	key                   credential.Key
	http                  *http.Client
	gate                  *gate
	timeout               time.Duration
	now                   func() time.Time
	logger                *slog.Logger
	metrics               *hubMetrics
}

func newClient(link *enrollment.LinkedHub, o *Options, m *hubMetrics) (*client, error) {
	key, err := o.Sealer.OpenKey(link.Key, keyScope(link.Name), credential.Primary)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
	if link.CA != "" {
		if config.RootCAs, err = textfile.Pool([]byte(link.CA)); err != nil {
			return nil, fmt.Errorf("cannot read the CA of the linked hub %s: %w", link.Name, err)
		}
	}
	// HTTP/1.1 closes the connection of a request that times out. With HTTP/2, all later requests would
	// share a connection that may be dead.
	transport := &http.Transport{
		Proxy: o.Proxy, DialContext: o.Dial, TLSClientConfig: config, TLSHandshakeTimeout: o.Timeout,
		MaxConnsPerHost: maxCalls, MaxIdleConnsPerHost: maxCalls, IdleConnTimeout: 30 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
	}
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &client{
		name: link.Name, address: cmp.Or(link.Address, link.Name), policy: link.Policy, key: key,
		http: &http.Client{Transport: transport, CheckRedirect: noRedirects},
		gate: &gate{now: o.Now}, timeout: o.Timeout, now: o.Now, logger: o.Logger, metrics: m,
	}, nil
}

// close closes idle connections. Calls that are in flight continue.
func (c *client) close() { c.http.CloseIdleConnections() }

type request struct {
	method, collection, id string
	etag                   string // without quotes; empty: no condition
	body                   []byte
	keys                   credential.Keys // the device keys in body
}

func (r request) String() string { return r.method + " /" + r.collection + "/" + r.id }

// call sends a request if the gate admits it, and returns the body of a successful response. later is
// as in gate.enter.
func (c *client) call(ctx context.Context, r request, later bool) ([]byte, error) {
	waiting, cancel := context.WithTimeout(ctx, c.timeout) // leaves the registration time for its other calls
	pass, err := c.gate.enter(waiting, later)
	cancel()
	if err != nil {
		c.metrics.skipped.Inc()
		return nil, fmt.Errorf("no request was sent to the linked hub %s: %s%.0w", c.name, err.Error(), device.ErrUnavailable)
	}
	started := c.now()
	body, retryAfter, err := c.send(ctx, r)
	switch {
	case !errors.Is(err, device.ErrUnavailable):
		c.metrics.answered(c.now().Sub(started))
		if pass.succeeded() {
			c.metrics.up.Set(1)
			c.logger.Info("a linked hub is available again", "hub", c.name)
		}
	case ctx.Err() != nil: // the caller gave up, which says nothing about the hub
		pass.abandoned()
	default:
		c.metrics.failures.Inc()
		if pass.failed(err, retryAfter) {
			c.metrics.up.Set(0)
			c.logger.Warn("a linked hub is unavailable; its devices wait until it is back", "hub", c.name, "err", err)
		}
	}
	return body, err
}

// send sends a request. Every error that is not the hub's verdict on the request wraps
// device.ErrUnavailable; retryAfter is then the pause that the hub has asked for, or 0.
func (c *client) send(ctx context.Context, r request) (body []byte, retryAfter time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	target := "https://" + c.address + "/" + r.collection + "/" + url.QueryEscape(r.id) + "?api-version=" + apiVersion
	req, err := http.NewRequestWithContext(ctx, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, 0, c.unreachable(err)
	}
	token := credential.Sign(c.name, c.now().Add(tokenLifetime), c.key, c.policy)
	defer func() {
		err = redact.Error(err, redact.Signature(token), c.key.Reveal(), r.keys.Primary.Reveal(), r.keys.Secondary.Reveal())
	}()
	req.Header.Set("Authorization", token)
	req.Header.Set("User-Agent", "gemello")
	req.Header.Set("Accept", "application/json")
	if r.body != nil {
		req.Header.Set("Content-Type", "application/json; charset=utf-8")
	}
	if r.etag != "" {
		req.Header.Set("If-Match", `"`+r.etag+`"`)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, 0, c.unreachable(err)
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse+1)); err != nil {
		return nil, 0, c.unreachable(err)
	}
	if len(body) > maxResponse {
		return nil, 0, c.unreachable(fmt.Errorf("the linked hub's response is larger than %d bytes", maxResponse))
	}
	if resp.StatusCode/100 == 2 {
		return body, 0, nil
	}
	seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16)
	return nil, time.Duration(seconds) * time.Second, c.refusal(r, resp, body)
}

func (c *client) unreachable(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the linked hub did not respond within %v", c.timeout)
	}
	return &hubError{fmt.Sprintf("cannot reach the linked hub %s: %v", c.address, err), []error{device.ErrUnavailable, err}}
}

// refusal turns an error response into an error (azure-iot-wire 12).
func (c *client) refusal(r request, resp *http.Response, body []byte) error {
	var shape struct{ Message string }
	_ = json.Unmarshal(body, &shape) // a proxy's response is not JSON, and is not repeated
	message := shape.Message
	code := resp.Header.Get("iothub-errorcode") + " " + message
	kinds := []error{device.ErrUnavailable}
	switch resp.StatusCode {
	case http.StatusBadRequest:
		kinds = []error{device.ErrArgument}
		if strings.Contains(code, "InvalidDeviceScope") {
			kinds = append(kinds, device.ErrScope)
		}
	case http.StatusUnauthorized, http.StatusForbidden:
		kinds = append(kinds, errDenied)
	case http.StatusNotFound:
		// A proxy, or Azure for a hub that it does not know, also answers 404. If that counted as a
		// missing device, a move would leave the device enabled on two hubs.
		if strings.Contains(code, "DeviceNotFound") || strings.Contains(code, "404001") {
			kinds = []error{device.ErrNotFound}
		}
	case http.StatusConflict:
		kinds = []error{device.ErrExists}
	case http.StatusPreconditionFailed:
		kinds = []error{device.ErrPrecondition}
	case http.StatusRequestEntityTooLarge:
		kinds = []error{device.ErrTooLarge}
	}
	text := fmt.Sprintf("the linked hub %s answered %s with status %d", c.name, r, resp.StatusCode)
	if message != "" {
		text += fmt.Sprintf(": %.*q", maxQuoted, message)
	}
	return &hubError{text, kinds}
}
