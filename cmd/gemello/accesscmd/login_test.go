package accesscmd_test

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cli/logins"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/sso/providertest"
	"github.com/gemello/gemello/internal/freeport"
)

// signOn does what a browser does for a person who uses single sign-on.
func signOn(t *testing.T, n *cmdtest.Node, idp *providertest.Provider, person providertest.Claims) *cmdtest.Page {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	follow := func(url string) (location string) {
		cmdtest.Poll(t, "a redirect from "+url, func() bool {
			resp, err := browser.Get(url)
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			location = resp.Header.Get("Location")
			return location != ""
		})
		return location
	}
	_, code, _ := strings.Cut(follow(idp.Authorize(follow(n.Info.Admin+"/sso/start"), person)), "#")
	return cmdtest.OpenLink(t, n.Info.Admin+"/#"+code)
}

// logIn runs gemello login, and confirms its code in a browser.
func logIn(t *testing.T, s cmdtest.Shell, browser *cmdtest.Page) string {
	t.Helper()
	var stdout bytes.Buffer
	printed, stderr := io.Pipe()
	done := make(chan int, 1)
	go func() {
		defer stderr.Close()
		done <- s.Stream(t.Context(), &stdout, stderr, "login", "--admin", browser.At)
	}()
	defer printed.Close()
	isCode, said := regexp.MustCompile(`^ +(\w{4}-){3}\w{4}$`), ""
	for lines := bufio.NewScanner(printed); lines.Scan(); said += lines.Text() {
		if !isCode.MatchString(lines.Text()) {
			continue
		}
		if status, answer := browser.Ask("POST", "/api/v1/login/confirm", `{"code":"`+lines.Text()+`"}`); status != http.StatusNoContent {
			t.Fatalf("confirm: %d %s", status, answer)
		}
	}
	if code := <-done; code != cli.ExitDone || !strings.Contains(said, browser.At+"/#/login") {
		t.Fatalf("login: code %d, %s", code, said)
	}
	return stdout.String()
}

func TestLoginWithAProviderThatWasDownAtTheStart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	idp := providertest.Start(t, time.Now)
	idp.Behave(providertest.Behavior{Down: true})
	address, err := freeport.Loopback()
	secret := filepath.Join(t.TempDir(), "secret")
	if err != nil || os.WriteFile(secret, []byte(providertest.ClientSecret), 0o600) != nil {
		t.Fatal("cannot prepare the node", err)
	}
	n := cmdtest.StartNode(t, t.TempDir(), "--listeners.admin", address, "--oidc.issuer", idp.Issuer, "--oidc.client_id", providertest.ClientID,
		"--oidc.client_secret_file", secret, "--oidc.redirect_url", "http://"+address+"/sso/callback", "--oidc.roles", "[{values: [ops], role: operator}]")
	if status, page := n.Get(t, "", "/sso/start"); status != http.StatusServiceUnavailable || !strings.Contains(page, "not available") {
		t.Errorf("without the provider: %d %s", status, page)
	}
	cmdtest.Poll(t, "the health warning", func() bool {
		status, health := n.Get(t, "", "/healthz")
		return status == http.StatusOK && strings.Contains(health, "the identity provider is not available")
	})
	if _, metrics := n.Get(t, "", "/metrics"); !strings.Contains(metrics, "gemello_sso_provider_up 0") || !strings.Contains(n.Must(t, "refusals"), "502") {
		t.Errorf("the outage is not in the metrics, or not in %s", n.Must(t, "refusals"))
	}

	idp.Behave(providertest.Behavior{})
	s := cmdtest.EmptyShell(t)
	s.Env["HOME"] = t.TempDir()
	if said := logIn(t, s, signOn(t, n, idp, providertest.Claims{"sub": "1", "email": "ana@example.com", "roles": "ops"})); !strings.Contains(said, "as sso:ana@example.com:") {
		t.Errorf("login has printed %q", said)
	}
	cmdtest.Poll(t, "a change by the person", func() bool {
		code, _, _ := s.Run(t, "device", "create", "d1", "--admin", n.Info.Admin)
		return code == cli.ExitDone
	})
	cmdtest.Poll(t, "the person in the audit trail", func() bool {
		return regexp.MustCompile(`sso:ana@example.com:[0-9a-f]{16} \(login\)`).MatchString(n.Must(t, "audit"))
	})
	if code, stdout, stderr := s.Run(t, "device", "list"); code != cli.ExitDone || !strings.Contains(stdout, "d1") || !strings.Contains(stderr, "your only login") {
		t.Errorf("without --admin: code %d, %s%s", code, stdout, stderr)
	}
	code, stdout, stderr := s.Run(t, "device", "delete", "d1")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "add --admin "+n.Info.Admin)
	if code, _, stderr := s.Run(t, "user", "list", "--data", n.Data); code == cli.ExitDone || !strings.Contains(stderr, "admin role") {
		t.Errorf("the login does not go before the admin token: code %d, %s", code, stderr)
	}

	dir := logins.Dir(filepath.Join(s.Env["HOME"], ".config", "gemello", "logins"))
	stored := dir.All()[0]
	stored.Expires = time.Time{}
	if err := dir.Save(stored); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := s.Run(t, "user", "list", "--data", n.Data); code != cli.ExitDone || !strings.Contains(stderr, "your login has expired") {
		t.Errorf("an expired login keeps the admin token from working: code %d, %s", code, stderr)
	}
	if code, _, stderr := s.Run(t, "logout"); code != cli.ExitDone || len(dir.All()) > 0 {
		t.Errorf("logout: code %d, %s", code, stderr)
	}
	if status, _ := n.Get(t, stored.Token, "/api/v1/session"); status != http.StatusUnauthorized {
		t.Errorf("a copy of the token gets %d after the logout", status)
	}
}
