package webhook

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
)

// Options configure a Poster.
type Options struct {
	Private bool            // loopback, private and link-local addresses are allowed, and http
	TLS     *tls.Config     // nil: the system's roots
	Timeout time.Duration   // of one post; 0: 30 s
	Network sockets.Network // nil: the machine's
}

// Errors of Post.
var (
	ErrRefused = errors.New("the webhook receiver rejected the request")
	ErrAddress = errors.New("the server's address is private; to allow private addresses, set routing.private_webhooks: true in the node's configuration")
)

// Poster posts batches. It may be used from many goroutines.
type Poster struct {
	client *http.Client
	dialer *dialer
}

// maxConnections is how many posts of a sink are in flight at a time.
const maxConnections = 8

// maxAnswer bounds what is read of an answer; only its beginning is repeated.
const (
	maxAnswer = 64 << 10
	maxQuoted = 200
)

// New returns a Poster.
func New(o Options) *Poster {
	d := newDialer(o)
	timeout := o.Timeout
	if timeout == 0 {
		timeout = 30 * time.Second
	}
	return &Poster{&http.Client{Transport: d.transport(), Timeout: timeout, CheckRedirect: sameHost}, d}
}

// Client returns the poster's HTTP client, for other posts that must follow the rules for addresses.
func (p *Poster) Client() *http.Client { return p.client }

// Close ends idle connections.
func (p *Poster) Close() { p.client.CloseIdleConnections() }

// sameHost follows a few redirects, none to another host or away from TLS. Only
// those that repeat the post are of use (307, 308).
func sameHost(r *http.Request, via []*http.Request) error {
	first := via[0].URL
	switch {
	case len(via) > 3:
		return errors.New("the webhook redirected more than 3 times")
	case r.Method != http.MethodPost:
		return fmt.Errorf("the webhook sent a redirect that does not keep the POST method; only 307 and 308 redirects are followed")
	case !strings.EqualFold(r.URL.Host, first.Host) || r.URL.Scheme != first.Scheme:
		return fmt.Errorf("the webhook redirected to another host or scheme (%.100q), which is not allowed", r.URL.Host)
	}
	return nil
}

// Post sends a JSON body; authorization is the value of that header, "" for
// none. The error wraps ErrRefused when the receiver will never take it. Of the
// address it tells no more than the host: the rest may hold keys.
func (p *Poster) Post(ctx context.Context, address, authorization string, body []byte) error {
	_, err := p.send(ctx, address, authorization, nil, body)
	return err
}

// response is what a receiver has answered.
type response struct {
	text       string        // the status of a success, such as 200 OK
	retryAfter time.Duration // the pause that the receiver has asked for after an error, or 0
}

// send is Post with further headers, and with further secrets that an error must not repeat.
func (p *Poster) send(ctx context.Context, address, authorization string, header http.Header, body []byte, secrets ...string) (r response, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return r, errors.New("cannot parse the webhook's stored URL; apply the webhook again")
	}
	req.Header.Set("Content-Type", "application/json; charset=utf-8")
	req.Header.Set("User-Agent", "gemello")
	maps.Copy(req.Header, header)
	secrets = append(secretsOf(req.URL, authorization), secrets...)
	if r, err = p.post(req, authorization, secrets); err != nil {
		return r, withoutSecrets(err, secrets)
	}
	return r, nil
}

func (p *Poster) post(req *http.Request, authorization string, secrets []string) (r response, err error) {
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	resp, err := p.client.Do(req)
	if err != nil {
		return r, err
	}
	defer resp.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if resp.StatusCode/100 == 2 {
		r.text = strings.TrimSpace(fmt.Sprintf("%d %s", resp.StatusCode, http.StatusText(resp.StatusCode)))
		return r, nil
	}
	// Many receivers that don't know a path repeat it. It is taken out before the
	// rest is cut and quoted, which would hide it from the search.
	err = fmt.Errorf("%s: %.*q", resp.Status, maxQuoted, redact.Text(string(answer), secrets...))
	switch resp.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		return r, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return response{retryAfter: parseRetryAfter(resp.Header.Get("Retry-After"), time.Now())}, err
}

// parseRetryAfter returns the pause that a Retry-After header asks for, in seconds or as a date.
// It returns 0 for any other value.
func parseRetryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, at.Sub(now))
	}
	return 0
}

// connect opens and closes a connection to the receiver, including the TLS handshake.
func (p *Poster) connect(ctx context.Context, u *url.URL) error {
	dial, port := p.dialer.direct, "80"
	if u.Scheme == "https" {
		dial, port = p.dialer.dialTLS, "443"
	}
	conn, err := dial(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	if err != nil {
		return fmt.Errorf("cannot connect to the webhook at %s: %w", u.Host, err)
	}
	_ = conn.Close() // the receiver was reached, whatever happens now
	return nil
}
