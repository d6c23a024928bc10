package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/nodetime"
)

// machineClock is a clock that a test moves: time passes, or somebody sets it.
type machineClock struct {
	begin       time.Time
	passed, set time.Duration
}

func (m *machineClock) now() time.Time { return nodetime.Set(m.begin.Add(m.passed), m.set) }

// consoleBench is an admin handler with a clock, and what a browser knows.
type consoleBench struct {
	*adminBench
	clock *machineClock
}

func newConsoleBench(t *testing.T, change ...func(*AdminOptions)) *consoleBench {
	clock := &machineClock{begin: time.Now()}
	return &consoleBench{newAdminBench(t, append(change, func(o *AdminOptions) { o.Now, o.Random = clock.now, nil })...), clock}
}

// code makes a sign-in code.
func (b *consoleBench) code() string {
	b.t.Helper()
	var out struct {
		Code    string
		Expires time.Time
	}
	w := b.Call("POST", "/api/v1/sign-in-codes", "")
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != 201 || len(out.Code) < 26 {
		b.t.Fatalf("code: %d %s", w.Code, w.Body)
	}
	if left := out.Expires.Sub(b.clock.now()); left > 10*time.Minute || left < 10*time.Minute-time.Second {
		b.t.Errorf("a code is good for %v", left)
	}
	return out.Code
}

// open sends a sign-in as a page does: without a token.
func (b *consoleBench) open(body string, header ...string) *httptest.ResponseRecorder {
	b.t.Helper()
	return b.Call("POST", "/api/v1/session", body, append([]string{"Authorization", ""}, header...)...)
}

// browser holds the two halves of a session.
type browser struct {
	b           *consoleBench
	cookie, key string
}

func (b *consoleBench) signIn() *browser {
	b.t.Helper()
	return b.begun(b.open(`{"code":"` + b.code() + `"}`))
}

func (b *consoleBench) begun(w *httptest.ResponseRecorder) *browser {
	b.t.Helper()
	return b.begunAs("admin", w)
}

func (b *consoleBench) begunAs(actor string, w *httptest.ResponseRecorder) *browser {
	b.t.Helper()
	var out struct {
		Key, Actor string
		Expires    time.Time
	}
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != 201 || out.Key == "" || out.Actor != actor {
		b.t.Fatalf("session: %d %s", w.Code, w.Body)
	}
	if left := out.Expires.Sub(b.clock.now()); left > 12*time.Hour || left < 12*time.Hour-time.Second {
		b.t.Errorf("a session lasts %v", left)
	}
	cookie, _, _ := strings.Cut(apitest.Header(w, "Set-Cookie"), ";")
	return &browser{b, cookie, out.Key}
}

func (p *browser) call(method, path, body string, header ...string) *httptest.ResponseRecorder {
	p.b.t.Helper()
	return p.b.Call(method, path, body, append([]string{"Authorization", "", "Cookie", p.cookie, "x-gemello-session", p.key}, header...)...)
}

func (p *browser) wantOpen(open bool) {
	p.b.t.Helper()
	w := p.call("GET", "/api/v1/devices", "")
	if open && w.Code != 200 {
		p.b.t.Errorf("the session is closed: %s", w.Body)
	}
	if !open {
		apitest.WantRefusal(p.b.t, w, 401, "the console session has expired", "gemello console")
	}
}

func TestALinkSignsInOnce(t *testing.T) {
	registry := prometheus.NewRegistry()
	b := newConsoleBench(t, func(o *AdminOptions) { o.Registerer = registry })
	code := b.code()
	p := b.begun(b.open(`{"code":"` + code + `"}`))
	p.wantOpen(true)
	apitest.WantRefusal(t, b.open(`{"code":"`+code+`"}`), 401, "already been used", "gemello console")
	p.wantOpen(true)

	old := b.code()
	b.clock.passed += 10 * time.Minute
	apitest.WantRefusal(t, b.open(`{"code":"`+old+`"}`), 401, "expired after 10 minutes", "gemello console")
	apitest.WantRefusal(t, b.open(`{"code":"0123456789abcdef"}`), 401, "is not valid", "gemello console")
	for reason, want := range map[string]float64{"code_used": 1, "code_old": 1, "code_unknown": 1} {
		if got := testutil.ToFloat64(b.admin.Metrics.Denied.WithLabelValues(reason)); got != want {
			t.Errorf("%v refusals for %s are counted, want %v", got, reason, want)
		}
	}
	if err := testutil.GatherAndCompare(registry, strings.NewReader(`# HELP gemello_api_sessions_total Sign-ins to the console, by the credential used: code, token or secret.
# TYPE gemello_api_sessions_total counter
gemello_api_sessions_total{credential="code"} 1
`), "gemello_api_sessions_total"); err != nil {
		t.Error(err)
	}
	if strings.Contains(b.logged.String(), code) || strings.Contains(b.logged.String(), p.key) {
		t.Errorf("the log has a secret: %s", &b.logged)
	}
}

func TestTheAdminTokenSignsInToo(t *testing.T) {
	b := newConsoleBench(t)
	b.begun(b.open(`{"token":" ` + apitest.Token + `\n"}`)).wantOpen(true)
	apitest.WantRefusal(t, b.open(`{"token":"`+strings.Repeat("x", 32)+`"}`), 401, "admin.token")
	for _, body := range []string{`{}`, `{"code":""}`, `{"code":"a","token":"b"}`} {
		apitest.WantAdminError(t, b.open(body), 400, "ArgumentInvalid")
	}
	apitest.WantAdminError(t, b.open(`{"code":`), 400, "IotHubFormatError")
	apitest.WantAdminError(t, b.open(`{"code":"`+strings.Repeat("x", 8<<10)+`"}`), 413, "MessageTooLarge")
}

func TestNeitherHalfOfASessionOpensAnything(t *testing.T) {
	b := newConsoleBench(t)
	p, other := b.signIn(), b.signIn()
	for name, half := range map[string]browser{
		"the cookie alone": {b, p.cookie, ""},
		"the key alone":    {b, "", p.key},
		"halves of two":    {b, p.cookie, other.key},
		"halves in turn":   {b, "gemello-7080=" + p.key, strings.TrimPrefix(p.cookie, "gemello-7080=")},
		"another port's":   {b, strings.Replace(p.cookie, "7080", "7081", 1), p.key},
	} {
		for _, r := range [][3]string{
			{"GET", "devices", ""}, {"GET", "session", ""}, {"DELETE", "session", ""}, {"PUT", "devices/d", "{}"}, {"POST", "sign-in-codes", ""},
		} {
			if w := half.call(r[0], "/api/v1/"+r[1], r[2]); w.Code != 401 {
				t.Errorf("%s: %s %s: %d %s", name, r[0], r[1], w.Code, w.Body)
			}
		}
	}
	if w := b.Call("GET", "/api/v1/devices/d", ""); w.Code != 404 {
		t.Errorf("half of a session has made a device: %s", w.Body)
	}
	p.wantOpen(true)
	other.wantOpen(true)
}

func TestTheCookieIsForThisPortAndNoScript(t *testing.T) {
	b := newConsoleBench(t)
	for _, tc := range []struct{ host, origin, name, more string }{
		{"localhost:7080", "http://localhost:7080", "gemello-7080", ""},
		{"127.0.0.1:17080", "", "gemello-17080", ""},
		{"localhost", "https://localhost", "gemello", "; Secure"}, // behind a proxy that ends TLS
	} {
		w := b.open(`{"code":"`+b.code()+`"}`, "Host", tc.host, "Origin", tc.origin)
		name, remainder, _ := strings.Cut(apitest.Header(w, "Set-Cookie"), "=")
		_, attributes, _ := strings.Cut(remainder, ";")
		if want := " Path=/; HttpOnly" + tc.more + "; SameSite=Strict"; name != tc.name || attributes != want {
			t.Errorf("%s: cookie %s with%s, want %s with%s", tc.host, name, attributes, tc.name, want)
		}
	}
	server := httptest.NewUnstartedServer(b.admin)
	server.StartTLS()
	defer server.Close()
	resp, err := server.Client().Post(server.URL+"/api/v1/session", "application/json", strings.NewReader(`{"code":"`+b.code()+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if all := resp.Cookies(); len(all) != 1 || !all[0].Secure {
		t.Errorf("over TLS: %v", all)
	}
}

func TestASessionEndsByTime(t *testing.T) {
	b := newConsoleBench(t)
	idle, busy := b.signIn(), b.signIn()
	for range 25 {
		b.clock.passed += 29 * time.Minute
		busy.wantOpen(b.clock.passed < 12*time.Hour)
	}
	idle.wantOpen(false)
	again := b.signIn()
	b.clock.passed += 30 * time.Minute
	again.wantOpen(false)
}

// A clock that is wrong by an hour neither ends a code or session nor brings one back.
func TestAClockThatIsSetMattersToNoSession(t *testing.T) {
	for _, by := range []time.Duration{time.Hour, -time.Hour, 24 * time.Hour} {
		b := newConsoleBench(t)
		code, old, p := b.code(), b.code(), b.signIn()
		b.clock.set = by
		p.wantOpen(true)
		var out struct{ Expires time.Time }
		if err := json.Unmarshal(p.call("GET", "/api/v1/session", "").Body.Bytes(), &out); err != nil {
			t.Fatal(err)
		}
		if left := out.Expires.Sub(b.clock.now().Round(0)); left > 12*time.Hour || left < 12*time.Hour-time.Second {
			t.Errorf("set by %v: the session is said to last %v", by, left)
		}
		b.begun(b.open(`{"code":"` + code + `"}`))
		b.clock.passed += 10 * time.Minute
		apitest.WantRefusal(t, b.open(`{"code":"`+old+`"}`), 401, "has expired")
		b.clock.passed += 20 * time.Minute
		p.wantOpen(false)
	}
}

func TestSigningOutEndsBothHalves(t *testing.T) {
	b := newConsoleBench(t)
	p := b.signIn()
	if w := p.call("GET", "/api/v1/session", ""); w.Code != 200 || !strings.Contains(w.Body.String(), `"actor":"admin","expires":"`) {
		t.Errorf("session: %d %s", w.Code, w.Body)
	}
	w := p.call("DELETE", "/api/v1/session", "")
	if c := apitest.Header(w, "Set-Cookie"); w.Code != 204 || !strings.HasPrefix(c, "gemello-7080=;") || !strings.Contains(c, "Max-Age=0") {
		t.Errorf("sign out: %d, cookie %s", w.Code, c)
	}
	p.wantOpen(false)
	// The token has no session.
	if w := b.Call("GET", "/api/v1/session", ""); w.Code != 200 || !strings.HasPrefix(w.Body.String(), `{"actor":"admin","role":"admin",`) {
		t.Errorf("with the token: %d %s", w.Code, w.Body)
	}
	if w := b.Call("DELETE", "/api/v1/session", ""); w.Code != 204 {
		t.Errorf("with the token: %d %s", w.Code, w.Body)
	}
}

func TestASessionOutlivesTheNodeButNotTheAdminToken(t *testing.T) {
	store := &apitest.MemoryUsers{}
	p := newConsoleBench(t, withUsers(store)).signIn()
	p.b = newConsoleBench(t, withUsers(store))
	p.wantOpen(true)
	p.b = newConsoleBench(t, withUsers(store), func(o *AdminOptions) { o.Token = strings.Repeat("x", 32) })
	p.wantOpen(false)
}

func TestASessionIsAnsweredAsTheTokenIs(t *testing.T) {
	b := newConsoleBench(t)
	p := b.signIn()
	for _, r := range b.admin.routes {
		if r.path == "session" || r.path == "sign-in-codes" {
			continue
		}
		path := "/api/v1/" + strings.NewReplacer("{", "", "}", "").Replace(r.path)
		for method := range r.methods {
			// A body that none takes, so that nothing changes in between.
			withToken, withSession := b.Call(method, path, "["), p.call(method, path, "[")
			if withToken.Code != withSession.Code {
				t.Errorf("%s %s: %d with the token, %d %s with a session", method, path, withToken.Code, withSession.Code, withSession.Body)
			}
		}
	}
	// A script that got into a page can't make a way in for others.
	apitest.WantRefusal(t, p.call("POST", "/api/v1/sign-in-codes", ""), 403, "gemello console")
	// A proxy in front may ask for a password, which browsers send on.
	if w := p.call("GET", "/api/v1/devices", "", "Authorization", "Basic dTpw"); w.Code != 200 {
		t.Errorf("behind a proxy with a password: %d %s", w.Code, w.Body)
	}
}

func TestTheAuditTrailNamesTheSession(t *testing.T) {
	b := newConsoleBench(t)
	c := b.admin.NewCall(httptest.NewRecorder(), httptest.NewRequest("GET", "/api/v1/devices", nil))
	p := b.signIn()
	c.R.Host = "localhost:7080"
	c.R.Header.Set("Cookie", p.cookie)
	c.R.Header.Set("x-gemello-session", p.key)
	_, leave, err := b.admin.gate.Admit(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if leave(); c.Audit.Actor != "admin" || c.Audit.Credential != "session" {
		t.Errorf("%+v", c.Audit)
	}
}

// Guesses are slowed down for the address that they come from.
func TestGuessesAreSlowedDown(t *testing.T) {
	b := newConsoleBench(t)
	for range 10 {
		for range 2 { // those that succeed don't count
			b.begun(b.open(fmt.Sprintf(`{"code":%q}`, b.code())))
		}
		apitest.WantRefusal(t, b.open(`{"code":"x"}`), 401)
	}
	b.clock.passed += 20 * time.Second
	b.begun(b.open(fmt.Sprintf(`{"code":%q}`, b.code()))) // a valid link works, and earns no further guess
	for _, body := range []string{`{"code":"x"}`, `{"token":"` + apitest.Token + `"}`} {
		w := b.open(body)
		apitest.WantRefusal(t, w, 429, "try again in 40s")
		if got := apitest.Header(w, "Retry-After"); got != "40" {
			t.Errorf("Retry-After %s", got)
		}
	}
	if w := b.Call("GET", "/api/v1/devices", ""); w.Code != 200 {
		t.Errorf("programs with the token are kept out: %s", w.Body)
	}
	b.clock.passed += 40 * time.Second
	b.signIn().wantOpen(true)
}

// What a browser sends on behalf of a page of another address, and what programs send.
func TestPagesOfOthersChangeNothing(t *testing.T) {
	b := newConsoleBench(t)
	p := b.signIn()
	for _, headers := range [][]string{
		{"Origin", "http://localhost:3000", "Sec-Fetch-Site", "same-site"}, // another port
		{"Origin", "https://evil.example", "Sec-Fetch-Site", "cross-site"},
		{"Origin", "http://localhost:3000"}, // an old browser
		{"Origin", "null"},                  // a file
	} {
		code := b.code()
		for _, r := range [][3]string{
			{"PUT", "devices/d", "{}"}, {"POST", "query", `{"query":"SELECT * FROM devices"}`}, {"DELETE", "session", ""},
			{"POST", "session", `{"code":"` + code + `"}`}, {"POST", "sign-in-codes", ""},
		} {
			apitest.WantRefusal(t, p.call(r[0], "/api/v1/"+r[1], r[2], headers...), 403, "Origin")
			apitest.WantRefusal(t, b.Call(r[0], "/api/v1/"+r[1], r[2], headers...), 403, "Origin")
		}
		// The cookie comes along with what a page of another port loads; the key can't.
		w := (&browser{b, p.cookie, ""}).call("GET", "/api/v1/devices", "", headers...)
		apitest.WantRefusal(t, w, 401, "incomplete session credentials")
		b.begun(b.open(`{"code":"` + code + `"}`)) // nobody has used it
	}
	for name, headers := range map[string][]string{
		"the console": {"Origin", "http://localhost:7080", "Sec-Fetch-Site", "same-origin"},
		"a program":   nil,
	} {
		if w := p.call("PUT", "/api/v1/devices/d", "{}", headers...); w.Code > 201 {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
	if w := b.Call("PUT", "/api/v1/devices/d", "{}"); w.Code != 200 {
		t.Errorf("a program with the token: %d %s", w.Code, w.Body)
	}
}

func TestASessionNeedsAHostOfTheNode(t *testing.T) {
	b := newConsoleBench(t)
	p := b.signIn()
	for _, host := range []string{"evil.example:7080", "localhost.evil.example:7080", ""} {
		for _, r := range [][2]string{{"GET", "/api/v1/devices"}, {"POST", "/api/v1/session"}, {"DELETE", "/api/v1/session"}, {"GET", "/"}} {
			apitest.WantRefusal(t, p.call(r[0], r[1], "{}", "Host", host), 403, "Host")
		}
	}
	p.wantOpen(true)
}

func TestNoAnswerInvitesOtherPages(t *testing.T) {
	b := newConsoleBench(t)
	p := b.signIn()
	for _, method := range []string{"GET", "OPTIONS", "POST"} {
		for _, path := range []string{"/", "/livez", "/api/v1/devices", "/api/v1/session", "/api/v1/sign-in-codes"} {
			w := p.call(method, path, "{}", "Origin", "http://localhost:3000", "Access-Control-Request-Method", "PUT")
			for name := range w.Header() {
				if strings.HasPrefix(strings.ToLower(name), "access-control-") {
					t.Errorf("%s %s answers with %s", method, path, name)
				}
			}
		}
	}
}

// The pages set what a browser may do with them.
func TestThePagesHaveHeadersOfTheirOwn(t *testing.T) {
	pages := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if len(w.Header()) > 0 {
			t.Errorf("there are headers already: %v", w.Header())
		}
		w.Header().Set("Content-Security-Policy", "default-src 'none'")
		w.Header().Set("Cache-Control", "no-cache")
	})
	b := newConsoleBench(t, func(o *AdminOptions) { o.Console = pages })
	w := b.Call("GET", "/", "", "Authorization", "")
	if w.Code != 200 || w.Header().Get("Content-Security-Policy") != "default-src 'none'" || w.Header().Get("Cache-Control") != "no-cache" {
		t.Errorf("%d %v", w.Code, w.Header())
	}
}
