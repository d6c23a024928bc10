package console

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// The tests share these, because joining and compressing the console's files is slow.
var (
	sharedHandler = Handler(smallManual, "")
	webPages      = sync.OnceValues(func() (pages, error) { return load(os.DirFS("web")) })
)

type answer struct {
	StatusCode int
	Header     http.Header
	text       string
}

func ask(h http.Handler, method, path string, header ...string) answer {
	r := httptest.NewRequest(method, path, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return answer{w.Code, w.Header(), w.Body.String()}
}

func TestEachAnswerCarriesTheContentPolicy(t *testing.T) {
	h := sharedHandler
	for _, c := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/", 200}, {"HEAD", "/", 200}, {"GET", "/index.html", 200}, {"GET", "/console.js", 200}, {"GET", "/console.css", 200},
		{"GET", "/strange", 404}, {"GET", "/base", 404}, {"GET", "/base/", 404}, {"GET", "//", 404}, {"GET", "/../handler.go", 404},
		{"GET", "/README.md", 404}, {"GET", "/api.d.ts", 404}, {"POST", "/", 405}, {"OPTIONS", "/", 405},
	} {
		r := ask(h, c.method, c.path)
		if r.StatusCode != c.want {
			t.Errorf("%s %s: %d, not %d", c.method, c.path, r.StatusCode, c.want)
		}
		for name, want := range map[string]string{
			"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; " +
				"form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
			"X-Content-Type-Options":      "nosniff",
			"Referrer-Policy":             "no-referrer",
			"Access-Control-Allow-Origin": "",
		} {
			if got := r.Header.Get(name); got != want {
				t.Errorf("%s %s: %s is %q", c.method, c.path, name, got)
			}
		}
	}
}

func TestAFileIsSentOnceAndCompressed(t *testing.T) {
	h := sharedHandler
	plain := ask(h, "GET", "/console.js")
	text := plain.text
	packed := ask(h, "GET", "/console.js", "Accept-Encoding", "br;q=1, gzip;q=0.5")
	z, err := gzip.NewReader(strings.NewReader(packed.text))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(z); err != nil || string(got) != text {
		t.Errorf("%d bytes unpacked, %d plain, %v", len(got), len(text), err)
	}
	if r := ask(h, "GET", "/console.js", "Accept-Encoding", "gzip;q=0"); r.Header.Get("Content-Encoding") != "" {
		t.Error("compressed for a client that refuses it")
	}
	if plain.Header.Get("ETag") == packed.Header.Get("ETag") {
		t.Error("both encodings have the same tag")
	}
	for _, tag := range []string{plain.Header.Get("ETag"), `"x", W/` + plain.Header.Get("ETag"), "*"} {
		if r := ask(h, "GET", "/console.js", "If-None-Match", tag); r.StatusCode != 304 || r.text != "" {
			t.Errorf("If-None-Match: %s: %d", tag, r.StatusCode)
		}
	}
}

func TestThePageLinksAllThatItLoads(t *testing.T) {
	h := sharedHandler
	head, _, _ := strings.Cut(ask(h, "GET", "/").text, "</head>")
	linked := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?:href|src)="([^"]+)"`).FindAllStringSubmatch(head, -1) {
		if linked[m[1]] {
			t.Errorf("%s is linked twice", m[1])
		}
		linked[m[1]] = true
		if r := ask(h, "GET", "/"+m[1]); r.StatusCode != 200 {
			t.Errorf("%s: %d", m[1], r.StatusCode)
		}
	}
	for _, name := range []string{"theme.js", "console.js", "console.css"} {
		if !linked[name] {
			t.Errorf("%s is not linked", name)
		}
	}
	for _, name := range onDemand {
		if r := ask(h, "GET", "/"+name+"?0"); linked[name] || r.StatusCode != 200 {
			t.Errorf("%s must be served but not linked: status %d, linked %t", name, r.StatusCode, linked[name])
		}
	}
}

// TestTheConsoleIsSmall limits what a browser loads for the first page, and for each screen that is
// loaded on demand.
func TestTheConsoleIsSmall(t *testing.T) {
	all, err := webPages()
	if err != nil {
		t.Fatal(err)
	}
	plain, packed := 0, 0
	for name, f := range all {
		if !slices.Contains(onDemand, name) {
			plain += len(f.plain)
			packed += len(f.gzipped)
			continue
		}
		t.Logf("%s: %d bytes, %d compressed", name, len(f.plain), len(f.gzipped))
		if len(f.gzipped) > 16_000 {
			t.Errorf("%s has %d bytes compressed; at most 16,000", name, len(f.gzipped))
		}
	}
	t.Logf("%d bytes, %d compressed", plain, packed)
	if plain > 520_000 || packed > 160_000 {
		t.Errorf("the first page loads %d bytes, %d compressed; at most 520,000 and 160,000", plain, packed)
	}
}

func TestWhatAllScreensShareIsShort(t *testing.T) {
	files, err := filepath.Glob("web/base/*.js")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	lines := 0
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		lines += bytes.Count(text, []byte("\n"))
	}
	if lines > 1700 {
		t.Errorf("base has %d lines, at most 1,700: what one screen needs belongs to it", lines)
	}
}

func TestPagesOfADirectoryAreReadAnew(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(DirVariable, dir)
	h := Handler(smallManual, "")
	if r := ask(h, "GET", "/"); r.StatusCode != 500 || !strings.Contains(r.text, "index.html") {
		t.Errorf("a directory without a page: %d", r.StatusCode)
	}
	for _, text := range []string{"<head></head>one", "<head></head>two"} {
		if err := os.WriteFile(filepath.Join(dir, "index.html"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := ask(h, "GET", "/").text; got != text {
			t.Errorf("%q in place of %q", got, text)
		}
	}
}

func TestOnlyTheConsolesFilesOfADirectoryAreServed(t *testing.T) {
	t.Setenv(DirVariable, "web")
	h := Handler(smallManual, "")
	for path, want := range map[string]int{
		"/base/api.js": 200, "/base/gone.js": 404, "/base": 404, "/README.md": 404, "/../manual.css": 404, "//console.js": 404,
	} {
		if r := ask(h, "GET", path); r.StatusCode != want {
			t.Errorf("%s: %d, not %d", path, r.StatusCode, want)
		}
	}
	if page := ask(h, "GET", "/").text; !strings.Contains(page, `<link rel="modulepreload" href="base/api.js">`) {
		t.Errorf("the page does not link its modules: %s", page)
	}
}

func TestOnlyPicturesMayComeFromTheTileServer(t *testing.T) {
	r := ask(Handler(smallManual, "https://tiles.example.com"), "GET", "/leaflet/leaflet.js")
	got := r.Header.Get("Content-Security-Policy")
	if r.StatusCode != 200 || !strings.Contains(got, "img-src 'self' data: https://tiles.example.com;") || strings.Count(got, "example") != 1 {
		t.Errorf("the status is %d, and the policy is %s", r.StatusCode, got)
	}
}
