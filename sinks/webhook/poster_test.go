package webhook

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A batch is taken, refused for good or may be tried again, by the status.
func TestPostByStatus(t *testing.T) {
	for status, want := range map[int]string{
		200: "ok", 202: "ok", 204: "ok", 400: "refused", 413: "refused", 415: "refused", 422: "refused",
		401: "again", 403: "again", 404: "again", 408: "again", 429: "again", 500: "again", 503: "again",
	} {
		var got, auth string
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			b, _ := io.ReadAll(r.Body)
			got, auth = string(b), r.Header.Get("Authorization")
			w.WriteHeader(status)
		}))
		p := New(Options{Private: true})
		err := p.Post(t.Context(), s.URL, "Bearer x", []byte("[]"))
		p.Close()
		s.Close()
		outcome := "again"
		if err == nil {
			outcome = "ok"
		} else if errors.Is(err, ErrRefused) {
			outcome = "refused"
		}
		if outcome != want || got != "[]" || auth != "Bearer x" {
			t.Errorf("status %d: %s (%v), body %q, authorization %q; want %s", status, outcome, err, got, auth, want)
		}
	}
}

// Redirects are followed to the same host alone, and only those that post again.
func TestRedirects(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("another host got %s with %q", r.Method, r.Header.Get("Authorization"))
	}))
	defer other.Close()
	for _, c := range []struct {
		name, to string
		status   int
		ok       bool
	}{
		{"same host", "/there", 307, true},
		{"another host", other.URL, 307, false},
		{"as a GET", "/there", 302, false},
		{"for ever", "/", 308, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/there" && r.Method == http.MethodPost {
					return
				}
				w.Header().Set("Location", c.to)
				w.WriteHeader(c.status)
			}))
			defer s.Close()
			p := New(Options{Private: true})
			defer p.Close()
			if err := p.Post(t.Context(), s.URL+"/", "Bearer x", []byte("[]")); (err == nil) != c.ok {
				t.Errorf("error %v", err)
			}
		})
	}
}

// What a receiver or the client says of an address ends up in logs and dead
// letters.
func TestErrorsTellNoKeyOfAnAddress(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/hang/s3cret-path":
			panic(http.ErrAbortHandler)
		case "/away/s3cret-path":
			w.Header().Set("Location", "//elsewhere.invalid%zz"+r.RequestURI)
			w.WriteHeader(http.StatusTemporaryRedirect)
		default:
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, "%s no token %s at %s, code %s", strings.Repeat("x", 150), r.Header.Get("Authorization"), r.RequestURI, r.URL.Query().Get("code"))
		}
	}))
	defer s.Close()
	closed := httptest.NewServer(nil)
	closed.Close()
	p := New(Options{Private: true})
	defer p.Close()
	for _, address := range []string{
		s.URL + "/known/s3cret-path?code=s3cret%2Bcode&x=1", s.URL + "/hang/s3cret-path?code=s3cret", s.URL + "/away/s3cret-path?code=s3cret",
		closed.URL + "/s3cret-path?s3cret", "https://s3cret:s3cret@host.invalid:x/s3cret",
	} {
		err := p.Post(t.Context(), address, "Bearer s3cret-token", []byte("[]"))
		if err == nil || strings.Contains(err.Error(), "s3c") {
			t.Errorf("%s: %v", address, err)
		}
		if strings.Contains(address, "known") && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "400 Bad Request")) {
			t.Errorf("%s: %v", address, err)
		}
	}
	for address, want := range map[string]string{
		"https://host:8443/hook?code=x": "https://host:8443/…", "https://host": "https://host", "https://host/": "https://host/",
		"https://host?x": "https://host/…", "https://user:word@host": "https://host", "host/x": "/…", "https://h%zz/x": "/…",
	} {
		if got := Shown(address); got != want {
			t.Errorf("%s is shown as %s, want %s", address, got, want)
		}
	}
}

// Addresses inside the node's own network are refused after the name was
// resolved.
func TestPrivateAddressesAreRefused(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a private address was posted to") }))
	defer s.Close()
	p := New(Options{})
	defer p.Close()
	for _, url := range []string{s.URL, strings.Replace(s.URL, "127.0.0.1", "localhost", 1)} {
		if err := p.Post(t.Context(), url, "", nil); !errors.Is(err, ErrAddress) {
			t.Errorf("%s: error %v", url, err)
		}
	}
	for text, want := range map[string]bool{
		"8.8.8.8": true, "2606:4700::1": true, "127.0.0.1": false, "10.1.2.3": false, "192.168.1.1": false, "169.254.169.254": false,
		"0.0.0.1": false, "198.18.0.1": false, "240.0.0.1": false, "192.0.2.1": false, "198.17.255.255": true, "198.20.0.1": true,
		"64:ff9b::808:808": true, "64:ff9b::a9fe:a9fe": false, "64:ff9b::7f00:1": false, "64:ff9b:1::808:808": false,
		"2002:808:808::1": true, "2002:7f00:1::": false, "2002:a00:1::1": false, "2002:c612:1::1": false,
		"::127.0.0.1": false, "::8.8.8.8": false, "fec0::1": false, "100::1": false, "2001::1": false, "2001:db8::1": false, "2001:200::1": true,
		"fe80::1%eth0": false, "2002:7f00:1::%eth0": false,
		"100.64.0.1": false, "::1": false, "fe80::1": false, "fd00::1": false, "::ffff:10.0.0.1": false, "0.0.0.0": false, "224.0.0.1": false, "255.255.255.255": false,
	} {
		if got := Public(netip.MustParseAddr(text)); got != want {
			t.Errorf("%s is public: %v, want %v", text, got, want)
		}
	}
}

// The body is JSON where the message says that it is and it is; else base64.
func TestBodies(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	json := map[string]string{"contentType": "application/json; charset=utf-8", "contentEncoding": "utf-8"}
	for _, c := range []struct {
		name, body string
		system     map[string]string
		want       string
	}{
		{"json", `{"a":1}`, json, `{"a":1}`},
		{"no json", `{"a":`, json, `"eyJhIjo="`},
		{"not said", `{"a":1}`, nil, `"eyJhIjoxfQ=="`},
		{"empty", ``, json, `""`},
	} {
		got := string(AppendBatch(nil, []Item{{ID: "0:1", Enqueued: at, Source: "Telemetry", System: c.system, Body: []byte(c.body)}}))
		if !strings.HasSuffix(got, `"Body":`+c.want+`}]`) || !strings.HasPrefix(got, `[{"Id":"0:1","Source":"Telemetry","EnqueuedTimeUtc":"2026-01-02T03:04:05.0000000Z","Properties":{}`) {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestErrorsOmitEscapedSecrets(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, password, _ := r.BasicAuth()
		fmt.Fprintf(w, "bad %s, see %s", strings.ReplaceAll(password, "/", `\/`), url.QueryEscape(r.RequestURI))
	}))
	defer s.Close()
	p := New(Options{Private: true})
	defer p.Close()
	err := p.Post(t.Context(), s.URL+"/in?code=NFZ4kKvN7xI0Vng=", "Basic "+base64.StdEncoding.EncodeToString([]byte("u:q83vEj/RWeJC")), nil)
	if want := `403 Forbidden: "bad ***, see ***"`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
