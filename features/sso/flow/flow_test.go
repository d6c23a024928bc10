package flow

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/features/sso/providertest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/users"
)

func TestEachStepOfASignInWorksOnAnotherNodeAndOnlyOnce(t *testing.T) {
	w := newWorld(t)
	a, b, c := w.node(), w.node(), w.client()
	if r := c.call(a, "GET", "/api/v1/session", ""); r.Code != 401 || r.Header().Get(access.HeaderSignOn) == "" {
		t.Errorf("a stranger is not offered single sign-on: %d %v", r.Code, r.Header())
	}
	callback := c.visitProvider(a, person("1", "ana", "owners", "milan"))
	c.visitProvider(a, nil) // in another tab
	if stored := w.store.SignIns(); stored != nil {
		t.Errorf("the start has stored %s", stored)
	}
	link := c.follow(b, callback)
	got := c.useLink(a, link)
	if !regexp.MustCompile(`^sso:ana:[0-9a-f]{16}$`).MatchString(got.Actor) || got.Person != "ana" || !got.Expires.Equal(w.now().Add(time.Hour).Truncate(time.Second)) ||
		got.Role != "operator" || got.Devices != "tags.site = 'milan'" || !slices.Equal(got.Topics, []string{"milan-*"}) {
		t.Errorf("the first matching entry gives %+v", got)
	}
	c.want(200, b, "GET", "session", "")
	c.want(403, b, "GET", "users", "")
	c.wantRefused(a, callback, 400, "already been used")
	w.client().want(401, b, "POST", "session", `{"code":"`+strings.TrimPrefix(link, "./../#")+`"}`)

	kept := maps.Clone(c.cookies)
	c.want(204, a, "DELETE", "session", "")
	c.cookies = kept
	c.want(401, b, "GET", "session", "")
}

func TestWrongTokensAreRefused(t *testing.T) {
	w := newWorld(t)
	n, c := w.node(), w.client()
	for _, tt := range []struct {
		change            claims
		algorithm, reason string
	}{
		{change: claims{"iss": "https://other.test"}, reason: "different provider"},
		{change: claims{"aud": "other"}, reason: "expected audience"},
		{change: claims{"aud": []string{"other", providertest.ClientID}}, reason: "another client"},
		{change: claims{"azp": "other"}, reason: "another client"},
		{change: claims{"azp": []string{}}, reason: "another client"},
		{change: claims{"nonce": "other"}, reason: "nonce"},
		{change: claims{"nonce": nil}, reason: "nonce"},
		{change: claims{"exp": w.now().Unix() - 1}, reason: "expired"},
		{change: claims{"exp": nil}, reason: "expired"},
		{change: claims{"nbf": w.now().Unix() + 3600}, reason: "not before"},
		{change: claims{"sub": ""}, reason: "no subject"},
		{algorithm: "none", reason: `algorithm "none"`},
		{algorithm: "HS256", reason: `algorithm "HS256"`},
		{algorithm: "HS256", reason: "RSA or ECDSA signing key"},
		{algorithm: "unknown key", reason: "signature"},
	} {
		w.idp.Behave(providertest.Behavior{Algorithm: tt.algorithm})
		token := person("1", "ana", "admins")
		maps.Copy(token, tt.change)
		c.wantRefused(n, c.visitProvider(n, token), 401, tt.reason)
	}
}

func TestACallbackBelongsToOneBrowserAndOneAttempt(t *testing.T) {
	w := newWorld(t)
	n, c, other := w.node(), w.client(), w.client()
	callback := c.visitProvider(n, person("1", "ana", "admins"))
	other.wantRefused(n, callback, 400, "another browser")
	own := other.visitProvider(n, person("2", "eve", "milan"))
	other.wantRefused(n, callback, 400, "another browser")
	stolenCode, _, _ := strings.Cut(callback, "&state=")
	_, ownState, _ := strings.Cut(own, "&state=")
	other.wantRefused(n, stolenCode+"&state="+ownState, 401, "invalid_grant") // PKCE

	c.wantRefused(n, stolenCode, 400, "did not begin at this hub")
	c.wantRefused(n, callback+"AAAA", 400, "did not begin at this hub")
	c.wantRefused(n, callback+"&iss=https://other.test", 401, "another issuer")
	c.wantRefused(n, callback+"&error=access_denied&error_description=<script>", 401, "access_denied")
	w.wait(stateFor)
	c.wantRefused(n, callback, 400, "more than 15 minutes")
}

func TestASignInReturnsOnlyToTheConsole(t *testing.T) {
	w := newWorld(t)
	n, c := w.node(), w.client()
	for _, target := range []string{"https://other.test/", "//other.test", `/\other.test`, "javascript:alert(1)", "//other.test/#/devices", "#/a\r\nSet-Cookie: a=b"} {
		c.wantRefused(n, "/sso/start?return="+url.QueryEscape(target), 400, "not a page of this console")
	}
	// A browser that begins at another host name is sent to the host of the callback, which needs the cookie.
	moved := n.Call("GET", "/sso/start?return="+url.QueryEscape("#/devices?where=a%3D1"), "", "Host", "node2:7080").Header().Get("Location")
	if !strings.HasPrefix(moved, "http://localhost:7080/sso/start?") {
		t.Fatalf("sent to %q", moved)
	}
	link := c.follow(n, w.idp.Authorize(c.follow(n, moved), person("1", "ana", "admins")))
	if !regexp.MustCompile(`^\./\.\./#[0-9a-f]{32}/devices\?where=a%3D1$`).MatchString(link) {
		t.Errorf("returned to %q", link)
	}
}

func FuzzPlaceOf(f *testing.F) {
	for _, seed := range []string{"#/devices?a=b", "/#//other.test", "https://other.test/#/", "#/\n"} {
		f.Add(seed)
	}
	base := &url.URL{Scheme: "https", Host: "hub.test", Path: callbackPath}
	f.Fuzz(func(t *testing.T, target string) {
		place, err := placeOf(target)
		if err != nil {
			return
		}
		if u, err := base.Parse("./../#code" + place); len(place) > maxPlace || strings.ContainsAny(place, "\r\n") || err == nil && (u.Host != base.Host || u.Path != "/") {
			t.Errorf("%q leads to %v", target, u)
		}
	})
}

func TestAPersonNeedsAnEntry(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(), w.client()
	c.wantRefused(n, c.visitProvider(n, person("1", "ana", "Admins", "<script>")), 403, `"realm.roles", which has the values ["Admins" "<script>"]`)
	c.wantRefused(n, c.visitProvider(n, claims{"sub": "1", "roles": "admins"}), 403, "has no value")

	// The UserInfo endpoint supplies only what the token lacks, and only for the same subject.
	w.idp.Behave(providertest.Behavior{UserInfo: claims{"realm.roles": "admins", "email": "ana@example.com"}})
	if _, got := w.signIn(n, claims{"sub": "1"}); got.Role != "admin" || got.Person != "ana@example.com" {
		t.Errorf("signed in as %+v", got)
	}
	c.wantRefused(n, c.visitProvider(n, person("1", "", "guests")), 403, "guests")
	w.idp.Behave(providertest.Behavior{UserInfo: person("2", "bob", "admins")})
	c.wantRefused(n, c.visitProvider(n, claims{"sub": "1"}), 401, "another subject")
}

func TestANameAtTheProviderIdentifiesNobody(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n := w.node()
	n.CreateUser("ada", users.Admin)
	actors := map[string]bool{}
	for subject, name := range map[string]string{"admin": "admin", "ada": "ada", "3": "ada", "4": "ada:0123456789abcdef\n", "5": strings.Repeat("é", 200)} {
		c, got := w.signIn(n, person(subject, name, "milan"))
		if !regexp.MustCompile(`^sso:[\w.@+-]{1,64}:[0-9a-f]{16}$`).MatchString(got.Actor) || actors[got.Actor] {
			t.Errorf("%q becomes %q", name, got.Actor)
		}
		actors[got.Actor] = true
		c.want(403, n, "GET", "users", "")
	}
	before, old := w.signIn(n, person("6", "bob", "milan"))
	if _, renamed := w.signIn(n, person("6", "rob", "milan")); renamed.Actor != strings.Replace(old.Actor, ":bob:", ":rob:", 1) {
		t.Errorf("%s becomes %s", old.Actor, renamed.Actor)
	}
	before.want(401, n, "GET", "session", "")
	if access.PersonName("https://a.test", "1") == access.PersonName("https://b.test", "1") {
		t.Error("the issuer is no part of a person's identity")
	}
}

func TestSessionsFollowTheConfiguration(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	c, _ := w.signIn(w.node(), person("1", "ana", "admins", "contractors"))
	w.wait(time.Minute)
	contractors := config.OIDCRole{Values: []string{"contractors"}, Role: "viewer"}
	for name, tt := range map[string]struct {
		change func(*config.OIDCConfig)
		role   string // "" if the session has ended
	}{
		"a later entry":     {func(c *config.OIDCConfig) { c.Roles = append(c.Roles, contractors) }, "admin"},
		"another role":      {func(c *config.OIDCConfig) { c.Roles[1].Role = "viewer" }, "viewer"},
		"an earlier entry":  {func(c *config.OIDCConfig) { c.Roles = slices.Insert(c.Roles, 0, contractors) }, ""},
		"other values":      {func(c *config.OIDCConfig) { c.Roles[1].Values = []string{"owners"} }, ""},
		"another issuer":    {func(c *config.OIDCConfig) { c.Issuer += "/other" }, ""},
		"a shorter session": {func(c *config.OIDCConfig) { c.Session = config.Duration(time.Minute) }, ""},
		"no single sign-on": {func(c *config.OIDCConfig) { c.Issuer = "" }, ""},
	} {
		r := c.call(w.node(tt.change), "GET", "/api/v1/session", "")
		if (r.Code == 401) != (tt.role == "") || r.Code != 401 && !strings.Contains(r.Body.String(), `"role":"`+tt.role+`"`) {
			t.Errorf("%s: %d %s", name, r.Code, r.Body)
		}
	}
}

func TestOnlyNewSignInsNeedTheProvider(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n := w.node()
	in, _ := w.signIn(n, person("1", "ana", "admins"))
	c := w.client()
	callback := c.visitProvider(n, person("2", "bob", "admins"))
	for reason, b := range map[string]providertest.Behavior{
		"502":              {Down: true},
		"too large":        {Discovery: claims{"padding": strings.Repeat("x", 1<<20)}},
		"calls itself":     {Discovery: claims{"issuer": "https://other.test"}},
		"not an https URL": {Discovery: claims{"authorization_endpoint": "javascript:alert(1)"}},
	} {
		w.idp.Behave(b)
		w.wait(time.Minute)
		c.wantRefused(n, "/sso/start", 503, reason)
		c.wantRefused(n, callback, 503, reason)
	}
	in.want(200, n, "GET", "session", "")
	secret := n.CreateUser("ada", users.Viewer)
	apitest.Expect(t, n.As(secret, "GET", "session", ""), 200)
	w.client().want(201, n, "POST", "session", `{"token":"`+secret+`"}`)
	w.idp.Behave(providertest.Behavior{})
	w.wait(time.Minute)
	c.useLink(n, c.follow(n, callback))
}

func TestAWrongClientSecretIsExplainedAndNotShown(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(func(c *config.OIDCConfig) { c.ClientSecret += "-old" }), w.client()
	c.wantRefused(n, c.visitProvider(n, person("1", "ana", "admins")), 401, "check oidc.client_id, the client secret")
}
