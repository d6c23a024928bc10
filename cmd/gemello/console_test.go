package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
)

var consoleURL = regexp.MustCompile(`^http://127\.0\.0\.1:\d+/#([0-9a-z]+)$`)

// page is what a browser has after it has opened a link.
type page struct {
	t      *testing.T
	at     string // the node's address
	cookie *http.Cookie
	key    string
}

// openLink signs in as the console does.
func openLink(t *testing.T, link string) *page {
	t.Helper()
	code := consoleURL.FindStringSubmatch(link)
	if code == nil {
		t.Fatalf("%q is cannot create a sign-in link", link)
	}
	at, _, _ := strings.Cut(link, "/#")
	resp, err := http.Post(at+"/api/v1/session", "application/json", strings.NewReader(`{"code":"`+code[1]+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var session struct{ Key string }
	if err := json.NewDecoder(resp.Body).Decode(&session); err != nil || resp.StatusCode != http.StatusCreated || len(resp.Cookies()) != 1 {
		t.Fatalf("sign in: %d %v, cookies %v", resp.StatusCode, err, resp.Cookies())
	}
	return &page{t, at, resp.Cookies()[0], session.Key}
}

// ask sends a request of the page; headers are name and value in turn.
func (p *page) ask(method, path, body string, headers ...string) (status int, answer string) {
	p.t.Helper()
	r, err := http.NewRequestWithContext(p.t.Context(), method, p.at+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	r.AddCookie(p.cookie)
	r.Header.Set("x-gemello-session", p.key)
	for i := 0; i < len(headers); i += 2 {
		if r.Header.Set(headers[i], headers[i+1]); headers[i] == "Host" {
			r.Host = headers[i+1]
		}
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

func TestConsolePrintsALinkThatSignsIn(t *testing.T) {
	defer http.DefaultClient.CloseIdleConnections()
	admin, _ := freeAddresses(t)
	n := startTestNode(t, t.TempDir(), "--listeners.admin", admin)
	p := openLink(t, strings.TrimSpace(n.must(t, "console")))
	hubtest.Eventually(t, "a device made by the page", func() bool {
		status, _ := p.ask("PUT", "/api/v1/devices/d", "{}", "Origin", p.at, "Sec-Fetch-Site", "same-origin")
		return status == http.StatusCreated
	})
	hubtest.Eventually(t, "the session in the audit trail", func() bool {
		return strings.Contains(n.must(t, "audit", "--json"), `"credential":"session"`)
	})
	for name, headers := range map[string][]string{
		"a cookie without its key":  {"x-gemello-session", ""},
		"a key without its cookie":  {"Cookie", ""},
		"a page on another port":    {"Origin", "http://127.0.0.1:1", "Sec-Fetch-Site", "same-site"},
		"a name that leads to here": {"Host", "evil.example"},
	} {
		if status, answer := p.ask("DELETE", "/api/v1/devices/d", "", headers...); status != 401 && status != 403 {
			t.Errorf("%s changes something: %d %s", name, status, answer)
		}
	}
	if status, answer := p.ask("GET", "/api/v1/devices/d", ""); status != 200 {
		t.Errorf("the device: %d %s", status, answer)
	}

	var link struct {
		URL     string
		Expires time.Time
	}
	if err := json.Unmarshal([]byte(n.must(t, "console", "--json")), &link); err != nil || time.Until(link.Expires) > 10*time.Minute {
		t.Errorf("%+v, %v", link, err)
	}
	openLink(t, link.URL)

	// A session survives a restart.
	n.stop()
	code, stdout, stderr := n.run(t, "", "console")
	wantOneLine(t, code, exitUsage, stdout, stderr, "no node is running", "gemello serve")
	http.DefaultClient.CloseIdleConnections()
	startTestNode(t, n.data, "--listeners.admin", admin)
	if status, answer := p.ask("GET", "/api/v1/session", ""); status != 200 || !strings.Contains(answer, `"actor":"admin"`) {
		t.Errorf("after a restart: %d %s", status, answer)
	}
}

func TestADemoBeginsWithALink(t *testing.T) {
	defer http.DefaultClient.CloseIdleConnections()
	ctx, cancel := context.WithCancel(t.Context())
	out, complaints := &screen{}, &screen{}
	done := make(chan int, 1)
	go func() {
		done <- shell{}.stream(ctx, out, complaints, "serve", "--demo", "--log.partitions", "2", "--log.listen", "127.0.0.1:0",
			"--listeners.mqtts", "127.0.0.1:0", "--listeners.https", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
	}()
	hubtest.Eventually(t, "a first line", func() bool { return out.find(`^(.*)\n`) != "" })
	openLink(t, out.find(`^(.*)\n`))
	cancel()
	if code := <-done; code != exitDone {
		t.Errorf("exit code %d: %s", code, complaints.find(`(?s)(.*)`))
	}
}

// A link in a file would stay there.
func TestLinksAreForTerminalsAlone(t *testing.T) {
	device, err := os.OpenFile("/dev/zero", os.O_WRONLY, 0) // a character device, as terminals are
	if err != nil {
		t.Skip(err)
	}
	defer device.Close()
	file, err := os.Create(t.TempDir() + "/log")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if isTerminal(null) {
		t.Errorf("%s is taken for a terminal", os.DevNull)
	}
	if w := (&app{stdout: file, stderr: &strings.Builder{}}).terminal(); w != nil {
		t.Errorf("%T is taken for a terminal", w)
	}
	if w := (&app{stdout: file, stderr: device}).terminal(); w != device {
		t.Errorf("standard error is a terminal, got %T", w)
	}
	a := &app{stdout: device, stderr: device}
	a.watch()
	if w := a.terminal(); w != a.stdout {
		t.Errorf("standard output is a terminal, got %T", w)
	}
}
