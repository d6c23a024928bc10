package flow

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/sso/providertest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/share"
)

func TestAnUnverifiedEmailAddressGivesNoRole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(func(o *config.OIDCConfig) { o.Claim, o.Roles[1].Values = "email", []string{"ana@example.com"} }), w.client()
	for _, verified := range []any{true, "true"} {
		w.signIn(n, claims{"sub": "1", "email": "ana@example.com", "email_verified": verified})
	}
	for _, verified := range []any{false, "false"} {
		c.wantRefused(n, c.visitProvider(n, claims{"sub": "2", "email": "ana@example.com", "email_verified": verified}), 401, "has not verified")
	}
	w.idp.Behave(providertest.Behavior{UserInfo: claims{"email": "ana@example.com", "email_verified": false}})
	c.wantRefused(n, c.visitProvider(n, claims{"sub": "2"}), 401, "has not verified")

	silent := claims{"sub": "3", "email": "ana@example.com"}
	trusting := w.node(func(o *config.OIDCConfig) {
		o.Claim, o.Roles[1].Values, o.TrustEmail = "email", []string{"ana@example.com"}, true
	})
	c.wantRefused(n, c.visitProvider(n, silent), 401, "has not verified")
	c.wantRefused(trusting, c.visitProvider(trusting, silent), 401, "has not verified")
	for _, info := range []claims{nil, {"email": "eve@example.com", "email_verified": true}} {
		w.idp.Behave(providertest.Behavior{UserInfo: info})
		c.wantRefused(n, c.visitProvider(n, silent), 401, "oidc.trust_email")
		w.signIn(trusting, silent)
	}
	w.idp.Behave(providertest.Behavior{UserInfo: claims{"email": "ana@example.com", "email_verified": true}})
	w.signIn(n, silent)
}

func TestTheRefusalSaysWhoLacksWhat(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(func(o *config.OIDCConfig) { o.Claim = "groups" }), w.client()
	overage := claims{"sub": "1", "_claim_names": claims{"groups": "src1"}, "_claim_sources": claims{"src1": claims{"endpoint": w.idp.Issuer}}}
	c.wantRefused(n, c.visitProvider(n, overage), 401, "more than 200 groups")
	c.wantRefused(n, c.visitProvider(n, claims{"sub": "1", "groups": claims{"admins": false}}), 403, `{"admins":false}`)
	c.wantRefused(n, c.visitProvider(n, person("1", "ana")), 403, "sso:ana:")
	first := w.refused[0].Cause
	if c.wantRefused(n, c.visitProvider(n, person("2", "bob")), 403, "sso:bob:"); w.refused[0].Cause == first {
		t.Error("the refusals of two people would be merged")
	}
}

func TestAClientMayTakeItsSecretOnlyInTheBody(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	w.idp.Behave(providertest.Behavior{
		SecretInBody: true, Discovery: claims{"token_endpoint_auth_methods_supported": []string{"client_secret_basic", "client_secret_post"}},
	})
	if _, got := w.signIn(w.node(), person("1", "ana", "admins")); got.Role != "admin" {
		t.Errorf("signed in as %+v", got)
	}
	n, c := w.node(func(o *config.OIDCConfig) { o.ClientSecret = "expired" }), w.client()
	c.wantRefused(n, c.visitProvider(n, person("1", "ana", "admins")), 401, "the client secret")
}

func TestOnlyTheListOfRefusalsQuotesTheProvider(t *testing.T) {
	const secret = "a+b/c=d&e f+g/h=i&j"
	w := newWorld(t)
	n, c := w.node(func(o *config.OIDCConfig) { o.ClientSecret = secret }), w.client()
	header := base64.StdEncoding.EncodeToString([]byte(providertest.ClientID + ":" + url.QueryEscape(secret)))
	for status, want := range map[int]int{403: 401, 429: 503, 502: 503} {
		w.idp.Behave(providertest.Behavior{TokenStatus: status})
		c.wantRefused(n, c.visitProvider(n, nil), want, "proxy01")
		if text := w.refused[0].Err.Error(); strings.Contains(text, header[12:24]) || strings.Contains(text, "client secret") != (status == 403) {
			t.Errorf("status %d is listed as %s", status, text)
		}
	}
}

func TestOneAddressCannotTakeAllPlacesAtTheProvider(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	for range maxRedeeming {
		if place, err := w.flow.places.Take(share.Address("198.51.100.1"), 1); err == nil {
			defer place.Release()
		}
	}
	for range 3 { // more than the free places, so each sign-in must give its place back
		w.signIn(n, person("1", "ana", "admins"))
	}
}
