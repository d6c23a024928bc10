package flow

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/sso/provider"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/share"
)

// The paths of the two steps. The callback also answers at the path of oidc.redirect_url.
const (
	startPath    = "/sso/start"
	callbackPath = "/sso/callback"
)

// maxRedeeming limits the sign-ins that wait for the provider at the same time.
const maxRedeeming = 16

// Options configure a Flow. All fields are required.
type Options struct {
	Config   *config.OIDCConfig
	Provider *provider.Provider
	Sealer   *credential.Sealer
	// Refused adds an entry to the list that gemello refusals shows.
	Refused    func(ingest.Refusal)
	Pools      *share.Registry
	Registerer prometheus.Registerer
}

// Flow answers the requests of browsers that sign in. Its methods are safe for concurrent use.
type Flow struct {
	o        Options
	roles    roles
	callback *url.URL // oidc.redirect_url
	console  string   // the URL of the console at the callback's host, without a final slash
	results  *prometheus.CounterVec
	places   *share.Pool // for requests to the provider, by address
}

// New returns a Flow, and registers its metrics.
func New(o Options) (*Flow, error) {
	callback, err := url.Parse(o.Config.RedirectURL)
	if err != nil {
		return nil, fmt.Errorf("invalid oidc.redirect_url: %w", err)
	}
	f := &Flow{o: o, roles: newRoles(o.Config), callback: callback, console: callback.Scheme + "://" + callback.Host}
	if prefix, ok := strings.CutSuffix(callback.EscapedPath(), callbackPath); ok {
		f.console += prefix // a proxy serves the console below this path
	}
	f.places = o.Pools.New(share.Options{Name: "sso-callbacks", What: "sign-ins that wait for the identity provider", Size: maxRedeeming})
	f.results = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_sso_sign_ins_total",
		Help: "Sign-ins with single sign-on, by result: ok, no_role, provider_unavailable, provider_refused, token, state, return or limit.",
	}, []string{"result"})
	up := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_sso_provider_up", Help: "0 if the node's last request for the identity provider's settings failed, otherwise 1.",
	}, func() float64 {
		if o.Provider.State().Err != nil {
			return 0
		}
		return 1
	})
	if err := errors.Join(o.Registerer.Register(f.results), o.Registerer.Register(up)); err != nil {
		return nil, fmt.Errorf("cannot register the metrics of single sign-on: %w", err)
	}
	return f, nil
}

// SignOn returns what the admin API needs of the flow.
func (f *Flow) SignOn() *access.SignOn {
	return &access.SignOn{
		Session: time.Duration(f.o.Config.Session), Console: f.console, Key: f.o.Sealer.DeriveKey("single sign-on"),
		Rights: f.roles.rights, Handles: f.handles, Serve: f.serve,
	}
}

func (f *Flow) handles(r *http.Request) bool {
	return r.Method == http.MethodGet && (r.URL.Path == startPath || r.URL.Path == callbackPath || r.URL.Path == f.callback.Path)
}

func (f *Flow) serve(ctx context.Context, g *access.Gate, c *rest.Call) error {
	c.W.Header().Set("Referrer-Policy", "no-referrer")
	step := f.finish
	if c.Operation = "finish_sign_on"; c.R.URL.Path == startPath {
		step, c.Operation = f.start, "start_sign_on"
	}
	location, err := step(ctx, g, c)
	if r, ok := errors.AsType[*refusal](err); ok {
		return f.refuse(g, c, r)
	} else if err != nil {
		return err
	}
	c.W.Header().Set("Location", location)
	return c.Empty(http.StatusSeeOther)
}

// start returns the URL of the provider's sign-in page.
func (f *Flow) start(ctx context.Context, g *access.Gate, c *rest.Call) (string, error) {
	query := c.R.URL.Query()
	place, err := placeOf(query.Get("return"))
	if err != nil {
		return "", &refusal{"return", http.StatusBadRequest, err}
	}
	// The cookie must be set for the host that gets the callback. A proxy may change the Host header,
	// so a browser is sent there only once.
	if host := (&url.URL{Host: c.R.Host}).Hostname(); !strings.EqualFold(host, f.callback.Hostname()) && !query.Has("moved") {
		moved := url.Values{"moved": {"1"}}
		if place != "" {
			moved.Set("return", "#"+place)
		}
		return f.console + startPath + "?" + moved.Encode(), nil
	}
	st, err := f.newState(g.Surface, c.R, place)
	if err != nil {
		return "", err
	}
	sealed, err := f.seal(st)
	if err != nil {
		return "", err
	}
	location, err := f.o.Provider.AuthURL(ctx, sealed, st.Attempt)
	if err != nil {
		return "", refusalOf(err)
	}
	http.SetCookie(c.W, f.cookie(st.Browser))
	return location, nil
}

// finish answers the callback, and returns the sign-in link.
func (f *Flow) finish(ctx context.Context, g *access.Gate, c *rest.Call) (string, error) {
	st, err := f.openState(c.R, g.Now())
	if err != nil {
		return "", &refusal{"state", http.StatusBadRequest, err}
	}
	query := c.R.URL.Query()
	switch {
	case query.Has("iss") && query.Get("iss") != f.o.Config.Issuer: // RFC 9207
		return "", &refusal{"token", http.StatusUnauthorized, errors.New("the response comes from another issuer than oidc.issuer")}
	case query.Has("error") || query.Get("code") == "":
		return "", refusalOf(fmt.Errorf("the identity provider has refused the sign-in with the error %.60q and the description %.300q", query.Get("error"), query.Get("error_description")))
	}
	place, err := f.places.Wait(ctx, share.Address(c.R.RemoteAddr), 1)
	if err != nil {
		return "", &refusal{"limit", http.StatusTooManyRequests, err}
	}
	person, err := f.o.Provider.Redeem(ctx, query.Get("code"), st.Attempt)
	place.Release()
	if err != nil {
		return "", refusalOf(err)
	}
	name := access.PersonName(f.o.Config.Issuer, person.Subject, person.Labels...)
	c.Audit.Actor = name
	entry, ok := f.roles.match(person.Values)
	if !ok {
		return "", &refusal{"no_role", http.StatusForbidden, f.noRole(name, person)}
	}
	code, err := g.Welcome(ctx, name, entry, st.Nonce)
	if r, ok := errors.AsType[*rest.Refusal](err); ok && r.Status == http.StatusTooManyRequests {
		return "", &refusal{"limit", r.Status, err}
	} else if err != nil {
		return "", &refusal{"state", http.StatusBadRequest, err}
	}
	f.results.WithLabelValues("ok").Inc()
	return rootOf(c.R) + "#" + code + st.Place, nil
}

// rootOf returns the console's URL relative to a request, which is also right behind a proxy.
func rootOf(r *http.Request) string {
	return "./" + strings.Repeat("../", strings.Count(r.URL.Path, "/")-1)
}
