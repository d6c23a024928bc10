package flow

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
)

func codeBody(code string) string { return `{"code":"` + code + `"}` }

func secretBody(secret string) string { return `{"secret":"` + secret + `"}` }

// login returns a command line that a browser has logged in.
func (c *client) login(n *apitest.AdminClient) *client {
	c.t.Helper()
	terminal := c.client()
	started := terminal.want(201, n, "POST", "login/start", "")
	c.want(204, n, "POST", "login/confirm", codeBody(started.Code))
	terminal.token = terminal.want(201, n, "POST", "login/finish", secretBody(started.Secret)).Token
	return terminal
}

func TestALoginNeedsTheSecretAndAPersonWhoConfirmsItsCode(t *testing.T) {
	w := newWorld(t)
	a, b, terminal := w.node(), w.node(), w.client()
	started := terminal.want(201, a, "POST", "login/start", "")
	terminal.want(204, b, "POST", "login/finish", secretBody(started.Secret))
	if stored := w.store.SignIns(); stored != nil {
		t.Errorf("a stranger has stored %s", stored)
	}
	terminal.want(401, a, "POST", "login/confirm", codeBody(started.Code))
	local := w.client()
	local.key = local.want(201, a, "POST", "session", `{"token":"`+apitest.Token+`"}`).Key
	local.want(403, a, "POST", "login/confirm", codeBody(started.Code))

	browser, ana := w.signIn(a, person("1", "ana", "milan"))
	browser.want(400, b, "POST", "login/confirm", codeBody(started.Code[1:]))
	browser.want(204, b, "POST", "login/confirm", codeBody(" "+strings.ToLower(started.Code)))
	other, _ := w.signIn(a, person("2", "bob", "admins"))
	other.want(409, a, "POST", "login/confirm", codeBody(started.Code))
	terminal.want(204, a, "POST", "login/finish", secretBody(started.Code))
	terminal.want(401, a, "POST", "session", codeBody(started.Code))

	terminal.token = terminal.want(201, a, "POST", "login/finish", secretBody(started.Secret)).Token
	w.client().want(401, b, "POST", "login/finish", secretBody(started.Secret))
	if got := terminal.want(200, b, "GET", "session", ""); got.Actor != ana.Actor || got.Devices != ana.Devices {
		t.Errorf("logged in as %+v", got)
	}
	for _, secret := range []string{terminal.token, started.Secret, browser.key} {
		if strings.Contains(string(w.store.SignIns()), secret) {
			t.Errorf("%s is stored", secret)
		}
	}
	terminal.want(403, a, "POST", "login/confirm", codeBody(started.Code))
	terminal.want(204, b, "DELETE", "session", "")
	terminal.want(401, a, "GET", "session", "")
	browser.want(200, a, "GET", "session", "")
}

func TestCodesExpireAndGuessesAreLimited(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n, terminal := w.node(), w.client()
	browser, _ := w.signIn(n, person("1", "ana", "admins"))
	first, second := terminal.want(201, n, "POST", "login/start", ""), terminal.want(201, n, "POST", "login/start", "")
	w.wait(9 * time.Minute)
	browser.want(204, n, "POST", "login/confirm", codeBody(first.Code))
	w.wait(3 * time.Minute)
	terminal.want(401, n, "POST", "login/finish", secretBody(first.Secret))
	if r := browser.call(n, "POST", "/api/v1/login/confirm", codeBody(second.Code)); r.Code != 400 {
		t.Errorf("an old code: %d %s", r.Code, r.Body)
	}
	for range 59 {
		browser.want(400, n, "POST", "login/confirm", codeBody("wrong"))
	}
	browser.want(429, n, "POST", "login/confirm", codeBody("wrong"))
}

func TestNothingOutlastsTheSignInAtTheProvider(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := newWorld(t)
	n := w.node()
	browser, first := w.signIn(n, person("1", "ana", "admins"))
	browser.want(403, n, "POST", "sign-in-codes", "")
	idle := browser.login(n)
	for range 11 { // each session begets the next one
		w.wait(5 * time.Minute)
		link := "#" + browser.login(n).want(201, n, "POST", "sign-in-codes", "").Code
		browser = w.client()
		if got := browser.useLink(n, link); !got.Expires.Equal(first.Expires) {
			t.Errorf("a derived session ends at %v, and the first at %v", got.Expires, first.Expires)
		}
	}
	unused := idle.want(201, n, "POST", "sign-in-codes", "").Code
	w.wait(5 * time.Minute)
	browser.want(401, n, "GET", "session", "")
	idle.want(401, n, "GET", "session", "")
	w.client().want(401, n, "POST", "session", codeBody(unused))
}
