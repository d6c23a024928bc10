package flow

import (
	"crypto/rand"
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/sso/provider"
	"github.com/gemello/gemello/features/sso/providertest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
)

type claims = providertest.Claims

// world is a provider, and what the nodes of a hub share.
type world struct {
	t       *testing.T
	elapsed atomic.Int64
	idp     *providertest.Provider
	store   apitest.MemoryUsers
	refused []ingest.Refusal
	flow    *Flow // of the newest node
}

func newWorld(t *testing.T) *world {
	w := &world{t: t}
	w.idp = providertest.Start(t, w.now)
	return w
}

func (w *world) now() time.Time { return apitest.Time.Add(time.Duration(w.elapsed.Load())) }

func (w *world) wait(d time.Duration) { w.elapsed.Add(int64(d)) }

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// node returns the admin API of a node. With an empty issuer, the node has no single sign-on.
func (w *world) node(changes ...func(*config.OIDCConfig)) *apitest.AdminClient {
	cfg := &config.OIDCConfig{
		Issuer: w.idp.Issuer, ClientID: providertest.ClientID, ClientSecret: providertest.ClientSecret,
		RedirectURL: "http://localhost:7080/sso/callback", Claim: "realm.roles", Session: config.Duration(time.Hour),
		Roles: []config.OIDCRole{
			{Values: []string{"milan"}, Role: "operator", Devices: "tags.site = 'milan'", Topics: []string{"milan-*"}},
			{Values: []string{"admins", "owners"}, Role: "admin"},
		},
	}
	for _, change := range changes {
		change(cfg)
	}
	sealer, err := credential.NewSealer(make([]byte, 32), rand.Reader)
	w.must(err)
	idp := provider.New(provider.Options{
		Issuer: cfg.Issuer, ClientID: cfg.ClientID, ClientSecret: cfg.ClientSecret, RedirectURL: cfg.RedirectURL, Claim: cfg.Claim, Now: w.now,
		TrustEmail: cfg.TrustEmail,
	})
	w.t.Cleanup(idp.Close)
	f, err := New(Options{
		Config: cfg, Provider: idp, Sealer: sealer, Registerer: prometheus.NewRegistry(),
		Refused: func(r ingest.Refusal) { w.refused = append(w.refused, r) },
	})
	w.must(err)
	w.flow = f
	o := api.AdminOptions{Token: apitest.Token, Hosts: []string{"localhost", "node2"}, HubName: "gemello", Users: &w.store, Now: w.now}
	if cfg.Enabled() {
		o.SignOn = f.SignOn()
	}
	admin, err := api.NewAdmin(o)
	w.must(err)
	return apitest.NewAdminClient(w.t, admin)
}

// client is a browser, or a command with a token.
type client struct {
	*world
	cookies    map[string]string
	key, token string
}

func (w *world) client() *client { return &client{world: w, cookies: map[string]string{}} }

func (c *client) call(n *apitest.AdminClient, method, target, body string) *httptest.ResponseRecorder {
	c.t.Helper()
	var cookies []string
	for name, value := range c.cookies {
		cookies = append(cookies, name+"="+value)
	}
	authorization := ""
	if c.token != "" {
		authorization = "Bearer " + c.token
	}
	r := n.Call(method, target, body, "Authorization", authorization, "Cookie", strings.Join(cookies, "; "), "x-gemello-session", c.key)
	for _, line := range r.Header().Values("Set-Cookie") {
		cookie, err := http.ParseSetCookie(line)
		c.must(err)
		c.cookies[cookie.Name] = cookie.Value
	}
	return r
}

// follow requests a URL, and returns where it redirects to.
func (c *client) follow(n *apitest.AdminClient, target string) string {
	c.t.Helper()
	return apitest.Expect(c.t, c.call(n, "GET", target, ""), http.StatusSeeOther).Header().Get("Location")
}

// visitProvider returns the URL of the callback for a person.
func (c *client) visitProvider(n *apitest.AdminClient, person claims) string {
	c.t.Helper()
	return c.idp.Authorize(c.follow(n, "/sso/start"), person)
}

// answer has the members of all responses about sessions and logins.
type answer struct {
	Key, Token, Secret, Code, Actor, Person, Role, Devices string

	Topics  []string
	Expires time.Time
}

func (c *client) want(status int, n *apitest.AdminClient, method, path, body string) (a answer) {
	c.t.Helper()
	r := c.call(n, method, "/api/v1/"+path, body)
	if r.Code != status {
		c.t.Fatalf("%s %s: %d %s, want %d", method, path, r.Code, r.Body, status)
	}
	if r.Body.Len() > 0 {
		c.must(json.Unmarshal(r.Body.Bytes(), &a))
	}
	return a
}

// useLink does what the console does with the code of a link.
func (c *client) useLink(n *apitest.AdminClient, link string) answer {
	c.t.Helper()
	_, code, _ := strings.Cut(link, "#")
	a := c.want(201, n, "POST", "session", `{"code":"`+code+`"}`)
	c.key = a.Key
	return a
}

// signIn returns a browser in which a person has signed in.
func (w *world) signIn(n *apitest.AdminClient, person claims) (*client, answer) {
	w.t.Helper()
	c := w.client()
	return c, c.useLink(n, c.follow(n, c.visitProvider(n, person)))
}

// wantRefused checks the page of a refused step, and the entry for gemello refusals.
func (c *client) wantRefused(n *apitest.AdminClient, target string, status int, reason string) {
	c.t.Helper()
	c.refused = nil
	stored := string(c.store.SignIns())
	r := c.call(n, "GET", target, "")
	if page := html.UnescapeString(r.Body.String()); r.Code != status || r.Header().Get("Location") != "" || !strings.Contains(page, "Sign-in failed") ||
		strings.Contains(page, providertest.ClientSecret) || strings.Contains(page, "proxy01") || strings.Contains(r.Body.String(), "<script") {
		c.t.Errorf("%s: %d %s, want %d", reason, r.Code, page, status)
	}
	if len(c.refused) != 1 || !strings.Contains(c.refused[0].Err.Error(), reason) {
		c.t.Errorf("the refusals are %v, want %q", c.refused, reason)
	}
	if string(c.store.SignIns()) != stored {
		c.t.Errorf("%s: the refused step has stored %s", reason, c.store.SignIns())
	}
}

func person(subject, name string, roles ...string) claims {
	return claims{"sub": subject, "preferred_username": name, "realm": claims{"roles": roles}}
}
