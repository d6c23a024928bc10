package console

import (
	"io/fs"
	"net/http"
	"os"
	"path"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

var smallManual = fstest.MapFS{
	"README.md": {Data: []byte("# Manual\n\nRead [the guide](guides/a.md#the-on_late-policy) and [`main.go`](../cmd/main.go).\n")},
	"guides/a.md": {Data: []byte("# A guide\n\n## The `on_late` policy\n\n## Limits\n\n## Limits\n\n| n |\n|--:|\n| 1 |\n\n" +
		"<script>alert(1)</script>\n\n![screen](../images/a.png)\n")},
	"images/a.png": {Data: []byte("\x89PNG")},
	"doc.go":       {Data: []byte("package docs")},
}

func TestManualIsServedAsHTML(t *testing.T) {
	h := Handler(smallManual, "")
	for _, c := range []struct {
		path      string
		want, not []string
	}{
		{"/docs/", []string{`<a href="guides/a.md#the-on_late-policy">the guide</a> and <code>main.go</code>.`, `href="../console.css"`}, nil},
		{"/docs/guides/a.md", []string{
			"<title>A guide · gemello</title>", `id="the-on_late-policy"`, `id="limits"`, `id="limits-1"`, `<td align="right">`,
			`href="../../docs/guides/a.md" aria-current="page"`, `<form role="search" action="../../docs/search">`,
		}, []string{"alert(1)", "style="}},
	} {
		r := ask(h, "GET", c.path)
		if r.StatusCode != http.StatusOK || r.Header.Get("Content-Type") != kinds[".html"] || r.Header.Get("Content-Security-Policy") != policy("") {
			t.Fatalf("%s: status %d, headers %v", c.path, r.StatusCode, r.Header)
		}
		for _, want := range c.want {
			if !strings.Contains(r.text, want) {
				t.Errorf("%s lacks %s:\n%s", c.path, want, r.text)
			}
		}
		for _, not := range c.not {
			if strings.Contains(r.text, not) {
				t.Errorf("%s contains %s", c.path, not)
			}
		}
	}
	for at, want := range map[string]int{
		"/docs": 301, "/docs/images/a.png": 200, "/docs/manual.css": 200, "/docs/doc.go": 404, "/docs/b.md": 404, "/docs/../handler.go": 404,
	} {
		if got := ask(h, "GET", at).StatusCode; got != want {
			t.Errorf("%s: status %d, want %d", at, got, want)
		}
	}
}

// The console calls manual('PAGE#ANCHOR', …) for each of its links to the manual.
func TestConsoleLinksLeadToPagesOfTheManual(t *testing.T) {
	manual, err := loadManual(os.DirFS("../docs"))
	if err != nil {
		t.Fatal(err)
	}
	web, err := webPages()
	if err != nil {
		t.Fatal(err)
	}
	links := 0
	for name, f := range web {
		if path.Ext(name) != ".js" {
			continue
		}
		for _, m := range regexp.MustCompile(`\bmanual\(\s*'([^'#]*)#?([^']*)'`).FindAllStringSubmatch(string(f.plain), -1) {
			links++
			if page := manual[m[1]]; page == nil || m[2] != "" && !strings.Contains(string(page.plain), `id="`+m[2]+`"`) {
				t.Errorf("%s links to docs/%s#%s, which does not exist", name, m[1], m[2])
			}
		}
	}
	if links == 0 {
		t.Error("found no link to the manual")
	}
}

func TestNavigationFollowsTheIndex(t *testing.T) {
	got := navigation(fstest.MapFS{"a.md": {}, "b.md": {}, "z.md": {}},
		[]byte("# Manual\n## First\n[Z](z.md) [A](a.md#x) [outside](../c.md)\n## More\n[again](z.md) [B](b.md)\n"))
	want := []navigationGroup{
		{Title: "First", Links: []navigationLink{{"z.md", "Z"}, {"a.md", "A"}}},
		{Title: "More", Links: []navigationLink{{"b.md", "B"}}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheIndexListsEveryPage(t *testing.T) {
	source, err := os.ReadFile("../docs/" + manualIndex)
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{"*.md", "*/*.md"} {
		names, err := fs.Glob(os.DirFS("../docs"), pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if name != manualIndex && !strings.Contains(string(source), "]("+name+")") {
				t.Errorf("docs/README.md does not link to %s, so the navigation lacks the page", name)
			}
		}
	}
}
