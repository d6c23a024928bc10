package cmdtest

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// CreateUser creates a user, and returns the secret and a file that contains it.
func (n *Node) CreateUser(t *testing.T, name string, args ...string) (secret, file string) {
	t.Helper()
	printed := n.Must(t, append([]string{"user", "create", name}, args...)...)
	file = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(printed), 0o600); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(printed), file
}

// Bearer sends a request with a user's secret. The caller closes the response's body.
func (n *Node) Bearer(t *testing.T, secret, method, path, body string) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, n.Info.Admin+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+secret)
	resp, err := HTTPClient().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

func (n *Node) Get(t *testing.T, secret, path string) (status int, body string) {
	t.Helper()
	resp := n.Bearer(t, secret, "GET", path, "")
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

var consoleURL = regexp.MustCompile(`^http://127\.0\.0\.1:\d+/#([0-9a-z]+)$`)

// Page is what a browser has after it has opened a link.
type Page struct {
	T      *testing.T
	At     string // the node's address
	Cookie *http.Cookie
	Key    string
}

// OpenLink signs in as the console does.
func OpenLink(t *testing.T, link string) *Page {
	t.Helper()
	code := consoleURL.FindStringSubmatch(link)
	if code == nil {
		t.Fatalf("%q is not a sign-in link", link)
	}
	at, _, _ := strings.Cut(link, "/#")
	resp, err := HTTPClient().Post(at+"/api/v1/session", "application/json", strings.NewReader(`{"code":"`+code[1]+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var session struct{ Key string }
	if err := json.NewDecoder(resp.Body).Decode(&session); err != nil || resp.StatusCode != http.StatusCreated || len(resp.Cookies()) != 1 {
		t.Fatalf("sign in: %d %v, cookies %v", resp.StatusCode, err, resp.Cookies())
	}
	return &Page{t, at, resp.Cookies()[0], session.Key}
}

// Ask sends a request of the page; headers are name and value in turn.
func (p *Page) Ask(method, path, body string, headers ...string) (status int, answer string) {
	p.T.Helper()
	r, err := http.NewRequestWithContext(p.T.Context(), method, p.At+path, strings.NewReader(body))
	if err != nil {
		p.T.Fatal(err)
	}
	r.AddCookie(p.Cookie)
	r.Header.Set("x-gemello-session", p.Key)
	for i := 0; i < len(headers); i += 2 {
		if r.Header.Set(headers[i], headers[i+1]); headers[i] == "Host" {
			r.Host = headers[i+1]
		}
	}
	resp, err := HTTPClient().Do(r)
	if err != nil {
		p.T.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		p.T.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// HTTPClient returns a client that leaves no connection open, and shares none with parallel tests.
func HTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
}
