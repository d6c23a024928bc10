package flow

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
)

func TestAnAdminSignsOnePersonOut(t *testing.T) {
	w := newWorld(t)
	a, b, admin := w.node(), w.node(), w.client()
	admin.token = apitest.Token
	browser, ana := w.signIn(a, person("1", "ana", "admins"))
	terminal := browser.login(a)
	link := terminal.want(201, a, "POST", "sign-in-codes", "")
	namesake, _ := w.signIn(a, person("2", "ana", "milan"))
	if list := admin.call(b, "GET", "/api/v1/sessions", "").Body.String(); strings.Count(list, ana.Actor) != 2 || !strings.Contains(list, `"role":"admin","kind":"login"`) {
		t.Errorf("the sessions are %s", list)
	}
	namesake.want(403, b, "GET", "sessions", "")
	namesake.want(403, b, "DELETE", "users/"+ana.Actor+"/sessions", "")
	admin.want(404, b, "DELETE", "users/sso:bob/sessions", "")
	admin.want(409, b, "DELETE", "users/sso:ana/sessions", "")
	admin.want(200, b, "DELETE", "users/"+ana.Actor+"/sessions", "")
	for _, n := range []*apitest.AdminClient{a, b, w.node()} {
		browser.want(401, n, "GET", "session", "")
		terminal.want(401, n, "GET", "session", "")
		w.client().want(401, n, "POST", "session", codeBody(link.Code))
		namesake.want(200, n, "GET", "session", "")
	}
	admin.want(200, b, "DELETE", "users/ana/sessions", "")
	namesake.want(401, a, "GET", "session", "")
	again, _ := w.signIn(a, person("1", "ana", "admins"))
	again.want(200, b, "DELETE", "users/sso:ana/sessions", "")
	again.want(401, a, "GET", "session", "")
}
