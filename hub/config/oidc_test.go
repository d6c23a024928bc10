package config

import (
	"maps"
	"strings"
	"testing"
)

func loadOIDC(changes map[string]string) (*Config, error) {
	flags := map[string]string{
		"issuer": "https://id.test/realms/a", "client_id": "hub", "redirect_url": "https://hub.test:7080/sso/callback",
		"roles": `[{values: [admins], role: admin}, {values: [milan], role: operator, devices: "tags.site = 'milan'"}]`,
	}
	maps.Copy(flags, changes)
	s := Source{Flags: map[string][]string{}, LookupEnv: func(name string) (string, bool) {
		return "SECRET", name == "GEMELLO_OIDC_CLIENT_SECRET" && changes["client_secret_file"] == ""
	}}
	for key, value := range flags {
		s.Flags["oidc."+key] = []string{value}
	}
	return s.Load()
}

func TestBadOIDCKeysAreRefusedWithoutSecrets(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{"issuer", "", "other oidc keys are set"},
		{"issuer", "http://id.test", "http is only allowed for loopback"},
		{"issuer", "https://me:SECRET@id.test", "without a user name"},
		{"issuer", "https://id.test/.well-known/openid-configuration", "remove the part"},
		{"redirect_url", "", "/sso/callback"},
		{"redirect_url", "https://hub.test/", "followed by /sso/callback"},
		{"client_id", "", "oidc.client_id"},
		{"client_secret_file", "missing", "contains the client secret"},
		{"ca", "missing", "PEM"},
		{"claim", "", "realm_access.roles"},
		{"scopes", "openid groups", "without spaces"},
		{"session", "13h", "1s to 12h"},
		{"roles", "[{role: admin}]", "oidc.roles[0].values"},
		{"roles", "[{values: a, role: admin}, {values: b, role: boss}]", "oidc.roles[1]"},
		{"roles", "[{values: a, role: admin, topics: [x]}]", "topics"},
		{"roles", "[{values: a, role: admin, devices: tags.a = 1}]", "an admin cannot be limited"},
		{"roles", "[{values: a, role: viewer, devices: properties.reported.a = 1}]", "oidc.roles[0].devices"},
	} {
		_, err := loadOIDC(map[string]string{c.key: c.value})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s = %s: %v, want %q", c.key, c.value, err, c.want)
		}
	}
}

func TestOIDCKeysAreLoadedAndPrintedWithoutTheSecret(t *testing.T) {
	c, err := loadOIDC(nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := c.OIDC.Conditions(); len(got) != 1 || got[0] != "tags.site = 'milan'" {
		t.Errorf("the conditions are %q", got)
	}
	var printed strings.Builder
	if err := c.Print(&printed); err != nil || c.OIDC.ClientSecret != "SECRET" || strings.Contains(printed.String(), "SECRET") {
		t.Errorf("the secret is %q, and the configuration is printed as %s (%v)", c.OIDC.ClientSecret, &printed, err)
	}
}
