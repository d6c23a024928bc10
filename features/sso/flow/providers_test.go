package flow

import (
	"testing"

	"github.com/gemello/gemello/features/sso/providertest"
	"github.com/gemello/gemello/hub/config"
)

func TestAnUnverifiedEmailAddressGivesNoRole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(func(o *config.OIDCConfig) { o.Claim, o.Roles[1].Values = "email", []string{"ana@example.com"} }), w.client()
	for _, verified := range []any{true, nil} {
		w.signIn(n, claims{"sub": "1", "email": "ana@example.com", "email_verified": verified})
	}
	for _, verified := range []any{false, "false"} {
		c.wantRefused(n, c.visitProvider(n, claims{"sub": "2", "email": "ana@example.com", "email_verified": verified}), 401, "has not verified")
	}
	w.idp.Behave(providertest.Behavior{UserInfo: claims{"email": "ana@example.com", "email_verified": false}})
	c.wantRefused(n, c.visitProvider(n, claims{"sub": "2"}), 401, "has not verified")
}

func TestTheRefusalSaysWhoLacksWhat(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, c := w.node(func(o *config.OIDCConfig) { o.Claim = "groups" }), w.client()
	overage := claims{"sub": "1", "_claim_names": claims{"groups": "src1"}, "_claim_sources": claims{"src1": claims{"endpoint": w.idp.Issuer}}}
	c.wantRefused(n, c.visitProvider(n, overage), 401, "more than 200 groups")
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
