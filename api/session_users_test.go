package api

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/users"
)

func TestOneSecretWorksEverywhereUntilItIsReplaced(t *testing.T) {
	for _, end := range [][2]string{{"POST", "users/ana/rotate"}, {"DELETE", "users/ana"}} {
		b := newConsoleBench(t, withUsers(&apitest.MemoryUsers{}))
		secret := b.CreateUser("ana", users.Viewer, "temp*")
		link := func() string {
			var out struct{ Code string }
			if w := b.As(secret, "POST", "sign-in-codes", ""); json.Unmarshal(w.Body.Bytes(), &out) != nil || w.Code != 201 {
				t.Fatalf("link: %d %s", w.Code, w.Body)
			}
			return `{"code":"` + out.Code + `"}`
		}
		basic := func(name string) []string {
			return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+secret))}
		}
		ways := [][]string{{"Authorization", "Bearer " + secret}, basic("ana")}
		for _, body := range []string{`{"user":"ana","secret":"` + secret + `"}`, `{"token":"` + secret + `"}`, link()} {
			p := b.begunAs("ana", b.open(body))
			ways = append(ways, []string{"Authorization", "", "Cookie", p.cookie, "x-gemello-session", p.key})
		}
		for _, way := range ways {
			got := b.Call("GET", "/api/v1/session", "", way...).Body.String()
			if !strings.Contains(got, `"actor":"ana"`) || !strings.Contains(got, `"role":"viewer","topics":["temp*"],"rights":["signed-in","read-topics"]`) {
				t.Errorf("%v: %s", way, got)
			}
		}
		apitest.WantRefusal(t, b.Call("GET", "/api/v1/session", "", basic("admin")...), 401)
		apitest.WantRefusal(t, b.open(`{"user":"bob","secret":"`+secret+`"}`), 401, "user name or the secret")
		for _, path := range []string{"users", "users/ana"} {
			if got := b.As(apitest.Token, "GET", path, "").Body.String(); !strings.Contains(got, `"ana"`) || strings.Contains(got, "secret") || strings.Contains(got, "scram") {
				t.Errorf("%s: %s", path, got)
			}
		}

		unused := link()
		if w := b.As(apitest.Token, end[0], end[1], ""); w.Code > 299 {
			t.Fatalf("%v: %d %s", end, w.Code, w.Body)
		}
		if end[0] == "DELETE" { // a new user with the same name inherits nothing
			b.CreateUser("ana", users.Admin)
		}
		for _, way := range ways {
			apitest.WantRefusal(t, b.Call("GET", "/api/v1/session", "", way...), 401)
		}
		apitest.WantRefusal(t, b.open(unused), 401, "not valid")
		if strings.Contains(b.logged.String(), secret) {
			t.Error("the secret is in the log")
		}
	}
}

func TestAnUnclearUserIsNotCreated(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	for _, body := range []string{
		`{"name":"ana"}`, `{"name":"node","role":"viewer"}`, `{"name":"ana","role":"viewer","topics":[]}`,
		`{"name":"ana","role":"viewer","topic":["a"]}`, `{"name":"ana","role":"viewer","topics":"a"}`, `{"name":"ana","role":"viewer","secret":"mine"}`,
		`{"name":"ana","role":"viewer","devices":""}`, `{"name":"ana","role":"viewer","devices":"*"}`, `{"name":"ana","role":"viewer","device":"tags.a"}`,
		`{"name":"ana","role":"admin","devices":"tags.a"}`, `{"name":"ana","role":"viewer","devices":"modelId = 'a'"}`,
	} {
		apitest.WantAdminError(t, b.As(apitest.Token, "POST", "users", body), 400, "ArgumentInvalid")
	}
}

func TestAViewerCannotFloodTheSettingsWithSignIns(t *testing.T) {
	b := newConsoleBench(t, withUsers(&apitest.MemoryUsers{}))
	secret := b.CreateUser("ana", users.Viewer)
	for range 60 {
		b.As(secret, "POST", "sign-in-codes", "")
	}
	apitest.WantRefusal(t, b.As(secret, "POST", "sign-in-codes", ""), 429, "60 times")
	apitest.WantRefusal(t, b.open(`{"token":"`+secret+`"}`), 429, "60 times")
	b.signIn().wantOpen(true)
}
