package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// Timeout limits one Call, and the wait for the response headers of a Request.
	Timeout = 30 * time.Second
	// MaxResponseBytes limits a response that is read into memory. It leaves room for
	// a page of devices with large twins.
	MaxResponseBytes = 64 << 20
)

// Options configure a Client. Only URL is required.
type Options struct {
	// URL is the node's admin listener, such as http://127.0.0.1:7080.
	URL string
	// Token is the admin token.
	Token string
	// TLS configures https connections. Nil trusts the system's root certificates.
	TLS *tls.Config
	// Dial opens the connections. Nil uses the machine's network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// PID is the node's process ID if the node runs on this machine. Errors mention it.
	PID int
	// Connections is how many idle connections are kept for reuse. The default is 4.
	Connections int
	// TokenHint is appended to the error message when the node rejects the token.
	TokenHint string
	// OnRequest may add headers to each API request.
	OnRequest func(http.Header)
	// OnResponse receives the headers of each successful API response.
	OnResponse func(http.Header)
	// CheckVersion makes requests fail with [ErrTooOld] if the node is too old. The node has changed nothing then.
	CheckVersion bool
	// ReadOnly tells the check of the version that no request changes anything, whatever its method.
	ReadOnly bool
}

// Client calls the admin API of one node. It is safe for concurrent use.
type Client struct {
	opts      Options
	transport *http.Transport
	accepted  *atomic.Bool // the node has passed the check of its version
}

// New returns a client for the node at opts.URL. It does not connect yet.
func New(opts Options) (*Client, error) {
	opts.URL = strings.TrimSuffix(opts.URL, "/")
	if err := CheckURL(opts.URL); err != nil {
		return nil, err
	}
	return &Client{opts: opts, accepted: new(atomic.Bool), transport: &http.Transport{
		DialContext:           opts.Dial,
		TLSClientConfig:       opts.TLS,
		ResponseHeaderTimeout: Timeout,
		ExpectContinueTimeout: 10 * time.Second,
		MaxIdleConnsPerHost:   cmp.Or(opts.Connections, 4),
	}}, nil
}

// CheckURL returns an error unless text can be the URL of an admin listener.
func CheckURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return fmt.Errorf("invalid URL %q; use http://HOST:PORT or https://HOST:PORT", text)
	}
	return nil
}

// URL returns the URL of the admin listener, without a trailing slash.
func (c *Client) URL() string { return c.opts.URL }

// WithoutTimeout returns a client whose Request waits for the response as long as the
// context allows. Use it for backups, imports and other long operations. The returned
// client has its own connections.
func (c *Client) WithoutTimeout() *Client {
	t := c.transport.Clone()
	t.ResponseHeaderTimeout = 0
	return &Client{opts: c.opts, transport: t, accepted: c.accepted}
}

// Close closes idle connections.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// Call sends a request to a path below /api/v1. It encodes body as JSON and decodes the
// response into out; either may be nil. A response with status 204 leaves out unchanged.
func (c *Client) Call(ctx context.Context, method, path string, query url.Values, header http.Header, body, out any) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var b []byte
	if body != nil {
		var err error
		if b, err = json.Marshal(body); err != nil {
			return fmt.Errorf("cannot encode the request %s %s: %w", method, path, err)
		}
	}
	resp, err := c.Request(ctx, method, path, query, header, b)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err = io.ReadAll(io.LimitReader(resp.Body, MaxResponseBytes+1))
	if err != nil {
		return fmt.Errorf("cannot read the response to %s %s: %w", method, path, err)
	}
	if len(b) > MaxResponseBytes {
		return fmt.Errorf("the response to %s %s is larger than the limit of %d MiB", method, path, MaxResponseBytes>>20)
	}
	if out == nil || resp.StatusCode == http.StatusNoContent {
		return nil
	}
	if err := json.Unmarshal(b, out); err != nil {
		return fmt.Errorf("the response to %s %s is not the expected JSON: %w; check that %s is the admin listener of a gemello node of this version", method, path, err, c.URL())
	}
	return nil
}

// Request sends a request to a path below /api/v1 and returns the response if its
// status is below 300. The caller closes the body.
func (c *Client) Request(ctx context.Context, method, path string, query url.Values, header http.Header, body []byte) (*http.Response, error) {
	req, err := c.newRequest(ctx, method, path, query, header, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	return c.send(req)
}

// Upload is like Request, but streams content with the method PUT. The size is -1 if it is unknown.
// The node can refuse the request before any content is sent.
func (c *Client) Upload(ctx context.Context, path string, query url.Values, content io.Reader, size int64) (*http.Response, error) {
	header := http.Header{"Content-Type": {"application/octet-stream"}, "Expect": {"100-continue"}}
	req, err := c.newRequest(ctx, http.MethodPut, path, query, header, content)
	if err != nil {
		return nil, err
	}
	req.ContentLength = size
	return c.send(req)
}

func (c *Client) newRequest(ctx context.Context, method, path string, query url.Values, header http.Header, body io.Reader) (*http.Request, error) {
	target := c.URL() + "/api/v1" + path
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, method, target, body)
	if err != nil {
		return nil, err
	}
	if c.opts.OnRequest != nil {
		c.opts.OnRequest(req.Header)
	}
	for name, values := range header {
		req.Header[name] = values
	}
	req.Header.Set("Authorization", "Bearer "+c.opts.Token)
	return req, nil
}

// send returns the response to an API request, or an *Error if the node rejects the request.
func (c *Client) send(req *http.Request) (*http.Response, error) {
	do := c.do
	if c.opts.CheckVersion && !c.accepted.Load() {
		do = c.doChecked
	}

	resp, err := do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= 300 {
		defer resp.Body.Close()
		return nil, c.refusal(resp)
	}
	if c.opts.OnResponse != nil {
		c.opts.OnResponse(resp.Header)
	}
	return resp, nil
}

// refusal reads the body of a failed response. The caller closes the body.
func (c *Client) refusal(resp *http.Response) *Error {
	e := ReadError(resp)
	if e.Status == http.StatusUnauthorized && c.opts.TokenHint != "" {
		e.Message += "; " + c.opts.TokenHint
	}
	return e
}

// Probe gets an endpoint that needs no token, such as /healthz, and returns the
// response whatever its status. The caller closes the body.
func (c *Client) Probe(ctx context.Context, path string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL()+path, nil)
	if err != nil {
		return nil, err
	}
	return c.do(req)
}

func (c *Client) do(req *http.Request) (*http.Response, error) {
	resp, err := (&http.Client{Transport: c.transport}).Do(req)
	if err == nil {
		return resp, nil
	}
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	if ue := (*url.Error)(nil); errors.As(err, &ue) {
		err = ue.Err
	}
	if c.opts.PID != 0 {
		return nil, fmt.Errorf("cannot reach the node (process %d) at %s: %w; check that the node is still running", c.opts.PID, c.URL(), err)
	}
	return nil, fmt.Errorf("cannot reach a node at %s: %w; check that the node is running and that this is its admin listener", c.URL(), err)
}
