package provider

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
)

const (
	// freshFor is how long a sign-in relies on the last discovery, whether that succeeded or failed. It
	// keeps strangers from making the hub flood the provider.
	freshFor = 2 * time.Second
	// maxQuoted limits what an error repeats of the provider's text.
	maxQuoted = 300
)

// ErrUnavailable means that the provider did not answer properly. The person can try again later.
var ErrUnavailable = errors.New("the identity provider is not available")

// Options configure a Provider.
type Options struct {
	Issuer, ClientID, ClientSecret, RedirectURL string

	Scopes []string
	Claim  string           // the claim whose values become Person.Values
	Roots  *x509.CertPool   // nil: the system's CAs
	Now    func() time.Time // nil: time.Now
	Logger *slog.Logger     // nil: discard

	// TrustEmail accepts an email address as the Claim if the provider does not send email_verified.
	TrustEmail bool

	Network sockets.Network // nil: the machine's
}

// Provider is an identity provider. Its methods are safe for concurrent use.
type Provider struct {
	o           Options
	client      *http.Client
	discovering chan struct{} // holds a token during a discovery

	mu      sync.Mutex // guards the following
	found   *discovery // of the last successful discovery
	checked time.Time
	state   State
}

// State is the result of the last discovery.
type State struct {
	Err   error     // nil if the provider is available, and before the first discovery has ended
	Since time.Time // when Err last changed from or to nil
}

// discovery is what the provider has published about itself. Each discovery fetches the signing keys
// anew, so the hub stops trusting a key that the provider has withdrawn.
type discovery struct {
	*oidc.Provider
	oauth      oauth2.Config
	bothStyles bool // the provider takes the client secret in the header and in the body
}

// New returns a Provider without contacting it. The caller must call Close.
func New(o Options) *Provider {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	if !slices.Contains(o.Scopes, oidc.ScopeOpenID) {
		o.Scopes = append([]string{oidc.ScopeOpenID}, o.Scopes...)
	}
	return &Provider{
		o: o, client: newClient(o.Network, o.Roots), discovering: make(chan struct{}, 1),
		state: State{Since: o.Now()},
	}
}

// Close closes the idle connections to the provider.
func (p *Provider) Close() { p.client.CloseIdleConnections() }

// State returns the result of the last discovery.
func (p *Provider) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Check repeats the discovery, which updates the State.
func (p *Provider) Check(ctx context.Context) {
	_, _ = p.discover(ctx) // State has the error
}

// discover returns the provider's settings. It asks the provider, unless it has just done so.
func (p *Provider) discover(ctx context.Context) (*discovery, error) {
	select {
	case p.discovering <- struct{}{}:
		defer func() { <-p.discovering }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
	}
	p.mu.Lock()
	found, err, age := p.found, p.state.Err, p.o.Now().Sub(p.checked)
	p.mu.Unlock()
	if age >= 0 && age < freshFor {
		return found, err
	}
	if found, err = p.fetch(ctx); err != nil {
		err = fmt.Errorf("%w: %s", ErrUnavailable, p.quote(err))
		if ctx.Err() != nil { // the caller has given up, which says nothing about the provider
			return nil, err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found, p.checked = found, p.o.Now()
	switch {
	case err != nil && p.state.Err == nil:
		p.o.Logger.Warn("people cannot sign in with single sign-on; check the provider, oidc.issuer and oidc.ca", "issuer", p.o.Issuer, "err", err)
		p.state.Since = p.checked
	case err == nil && p.state.Err != nil:
		p.o.Logger.Info("the identity provider is available again", "issuer", p.o.Issuer)
		p.state.Since = p.checked
	}
	p.state.Err = err
	return found, err
}

func (p *Provider) fetch(ctx context.Context) (*discovery, error) {
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.client), p.o.Issuer)
	if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return nil, fmt.Errorf("it calls itself %.150q, and oidc.issuer must be exactly that", other.Discovered)
	} else if err != nil {
		return nil, err
	}
	var document struct {
		Keys        string   `json:"jwks_uri"`
		AuthMethods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := found.Claims(&document); err != nil {
		return nil, err
	}
	endpoint := found.Endpoint()
	for _, address := range []string{endpoint.AuthURL, endpoint.TokenURL, document.Keys, cmp.Or(found.UserInfoEndpoint(), document.Keys)} {
		u, err := url.Parse(address)
		if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !strings.HasPrefix(p.o.Issuer, "http://")) {
			return nil, fmt.Errorf("its discovery document has the endpoint %.150q, which is not an https URL", address)
		}
	}
	// Left to itself, the library would send every refused code a second time in the other style.
	endpoint.AuthStyle = oauth2.AuthStyleInHeader
	post, basic := slices.Contains(document.AuthMethods, "client_secret_post"), slices.Contains(document.AuthMethods, "client_secret_basic")
	if post && !basic {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return &discovery{found, oauth2.Config{
		ClientID: p.o.ClientID, ClientSecret: p.o.ClientSecret, Endpoint: endpoint, RedirectURL: p.o.RedirectURL, Scopes: p.o.Scopes,
	}, post && basic}, nil
}

// quote returns the text of an error that may repeat a response of the provider, on one short line and
// without the client secret or the other secrets.
func (p *Provider) quote(err error, secrets ...string) string {
	text := err.Error()
	// The Authorization header has the client secret in URL encoding, inside base64.
	text = redact.Text(text[:min(len(text), 16*maxQuoted)], append(secrets, p.o.ClientSecret, url.QueryEscape(p.o.ClientSecret))...)
	text = strings.Join(strings.Fields(strings.TrimPrefix(text, "oidc: ")), " ")
	if len(text) > maxQuoted {
		text = strings.ToValidUTF8(text[:maxQuoted], "") + "…"
	}
	return printable.Text(text)
}

// QuotingError is an error that repeats a response of the provider, or of a proxy before the provider.
// Anyone can begin a sign-in, so a browser may see only Public.
type QuotingError struct {
	Public error
	quoted string
}

func (e *QuotingError) Error() string { return e.Public.Error() + " (" + e.quoted + ")" }

func (e *QuotingError) Unwrap() error { return e.Public }
