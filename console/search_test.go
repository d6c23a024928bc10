package console

import (
	"context"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"unicode/utf8"
)

func searchableManual() fstest.MapFS {
	const page = "# Storage\n\n## Retention\n\nSet `log.retention` to delete\nold `<b>` records.\n\n## Long\n\n"
	long := strings.Repeat("größer ", 100) + "needle " + strings.Repeat("€", 300)
	return fstest.MapFS{
		"README.md":          {Data: []byte("# Manual\n")},
		"internals/a.md":     {Data: []byte(page)},
		"operate/upgrade.md": {Data: []byte(page)},
		"operate/z.md":       {Data: []byte(page + long)},
	}
}

func indexOf(t testing.TB, dir fs.FS) *searchIndex {
	t.Helper()
	x, err := newSearchIndex(dir)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

var docsIndex = sync.OnceValues(func() (*searchIndex, error) { return newSearchIndex(os.DirFS("../docs")) })

// indexOfDocs returns the index of the real manual, which the tests share.
func indexOfDocs(t *testing.T) *searchIndex {
	t.Helper()
	x, err := docsIndex()
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func firstThree(x *searchIndex, text string) (addresses []string) {
	for _, h := range x.search(x.parse(text)) {
		addresses = append(addresses, h.address())
	}
	return addresses[:min(3, len(addresses))]
}

func TestSearchAnswersQuestionsInTheFirstThreeResults(t *testing.T) {
	x := indexOfDocs(t)
	questions, err := os.ReadFile("testdata/questions.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(questions)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		question, answers, _ := strings.Cut(strings.TrimSpace(line), " => ")
		got := strings.Join(firstThree(x, question), " ")
		if !slices.ContainsFunc(strings.Fields(answers), func(a string) bool { return strings.Contains(got, a) }) {
			t.Errorf("%q finds %s, want one of %s", question, got, answers)
		}
	}
}

func TestSearchFindsEveryKeyAndMetricByName(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	x, names := indexOfDocs(t), 0
	for _, s := range x.sections {
		for _, p := range s.passages {
			name, _, _ := strings.Cut(p.text, " ")
			isKey := s.page == "reference/configuration.md" && strings.ContainsAny(name, "._")
			isMetric := s.page == "reference/metrics.md" && strings.HasPrefix(name, "gemello_")
			if p.label > 0 && (isKey || isMetric) {
				names++
				if got := firstThree(x, name); !slices.Contains(got, s.address()) {
					t.Errorf("%s finds %v, want %s", name, got, s.address())
				}
			}
		}
	}
	if names == 0 {
		t.Error("found no key or metric")
	}
}

func TestKeywordsNameExistingSections(t *testing.T) {
	keywords := parseKeywords(keywordList)
	for _, s := range indexOfDocs(t).sections {
		for i, terms := range s.keywords {
			if len(terms) == 0 {
				t.Errorf("the keyword %q of %s has no searchable word", keywords[s.address()][i], s.address())
			}
		}
		delete(keywords, s.address())
	}
	for address := range keywords {
		t.Errorf("search_keywords.txt names %s, which is not a section of the manual", address)
	}
}

func TestSearchFindsASectionByItsKeywords(t *testing.T) {
	x := indexOf(t, fstest.MapFS{
		"README.md":                  {Data: []byte("# Manual\n")},
		"operate/troubleshooting.md": {Data: []byte("# Page\n\n## Alerts\n\nSome advice.\n")},
	})
	hits := x.search(x.parse("runbook"))
	if len(hits) != 1 || hits[0].anchor != "alerts" || hits[0].passage != "Some advice." {
		t.Errorf("found %v, want the section Alerts with its text as the excerpt", hits)
	}
}

func TestTextIsSplitIntoTerms(t *testing.T) {
	for text, want := range map[string]string{
		"How do I back up my hub's devices?": "backup hub devic",
		"It doesn’t connect.":                "not connect",
		"--token-file":                       "token file tokenfil --token-file",
		"TumblingWindow(IoT)":                "tumbl window tumblingwindow iot",
		"on_late onLate":                     "late onlat late onlat",
		strings.Repeat("x", maxTermBytes+1):  "",
	} {
		var terms []string
		for _, token := range (tokenizer{}).tokens(text) {
			terms = append(terms, token.term)
		}
		if got := strings.Join(terms, " "); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestSearchRanksPagesForUsersFirst(t *testing.T) {
	x := indexOf(t, searchableManual())
	want := []string{"operate/z.md#retention", "operate/upgrade.md#retention", "internals/a.md#retention"}
	for _, text := range []string{"deleting", "remove", "recrods", "rete"} {
		if got := firstThree(x, text); !slices.Equal(got, want) {
			t.Errorf("%q finds %v", text, got)
		}
	}
}

func TestSearchUnderstandsOtherWordings(t *testing.T) {
	x := indexOf(t, fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n")},
		"a.md":      {Data: []byte("# Firmware\n\n## Authentication\n\n## WebSocket\n")},
	})
	for text, want := range map[string]string{
		"Over the air":   "a.md",
		"authenticaiton": "a.md#authentication", //nolint:misspell // the search must correct it
		"web sockets":    "a.md#websocket",
	} {
		if got := firstThree(x, text); slices.Index(got, want) != 0 {
			t.Errorf("%q finds %v, want %s first", text, got, want)
		}
	}
}

func TestSearchPrefersThePageThatIsAboutTheSubject(t *testing.T) {
	const part = "\n## Part\n\nA needle.\n"
	x := indexOf(t, fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n")},
		"x.md":      {Data: []byte("# Page\n" + part)},
		"y.md":      {Data: []byte("# Page\n" + part + part)},
	})
	if got := firstThree(x, "needle"); slices.Index(got, "y.md#part") != 0 {
		t.Errorf("found %v, want y.md#part first", got)
	}
}

func TestSearchPageShowsEscapedExcerpts(t *testing.T) {
	h := Handler(searchableManual(), "")
	for text, want := range map[string]string{
		"old":           `<a href="operate/z.md#retention">Storage › Retention</a>`,
		"log.retention": "Set <mark>log.retention</mark> to delete old &lt;b&gt; records.",
		"needle":        "größer <mark>needle</mark> €",
		`"><img>`:       "No page matches “&#34;&gt;&lt;img&gt;”",
		"":              "Type a question",

		strings.Repeat("?", maxQueryBytes) + " needle": "No results",
	} {
		r := ask(h, "GET", "/docs/search?q="+url.QueryEscape(text))
		if r.StatusCode != http.StatusOK || r.Header.Get("Content-Security-Policy") != policy("") || !strings.Contains(r.text, want) {
			t.Errorf("%q: status %d, want %s in:\n%s", text, r.StatusCode, want, r.text)
		}
	}
}

type countingFS struct {
	fs.FS
	opened int
}

func (c *countingFS) Open(name string) (fs.File, error) {
	c.opened++
	return c.FS.Open(name)
}

func TestOnlyTheFirstSearchReadsTheManual(t *testing.T) {
	dir := &countingFS{FS: searchableManual()}
	h := Handler(dir, "")
	atStart := dir.opened
	ask(h, "GET", "/docs/search?q=old")
	first := dir.opened
	ask(h, "GET", "/docs/search?q=needle")
	if atStart != 0 || first == 0 || dir.opened != first {
		t.Errorf("opened %d files at the start, %d after one search and %d after two", atStart, first, dir.opened)
	}
}

func TestAWaitingSearchEndsWithItsRequest(t *testing.T) {
	s := newSearchPage(searchableManual())
	s.turn <- struct{}{}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.render(httptest.NewRequestWithContext(ctx, "GET", "/docs/search?q=old", nil)); err == nil {
		t.Error("two searches ran at the same time")
	}
}

func TestOneAddressDelaysAnotherByOneSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSearchPage(searchableManual())
		index, proceed, answered := s.index, make(chan struct{}), make(chan string, 4)
		s.index = func() (*searchIndex, error) { <-proceed; return index() }
		defer close(proceed)
		for _, address := range []string{"192.0.2.1:1", "192.0.2.1:2", "192.0.2.1:3", "192.0.2.2:1"} {
			r := httptest.NewRequest("GET", "/docs/search?q=old", nil)
			r.RemoteAddr = address
			go func() { s.ServeHTTP(httptest.NewRecorder(), r); answered <- address }()
			synctest.Wait()
		}
		for _, want := range []string{"192.0.2.1:1", "192.0.2.2:1"} {
			proceed <- struct{}{}
			if got := <-answered; got != want {
				t.Errorf("%s was answered before %s", got, want)
			}
		}
	})
}

// The text is also a page, so that it has matches and excerpts.
func FuzzSearch(f *testing.F) {
	for _, seed := range []string{
		"needle", "--log.retention=1h", "`<img>`", "İ’s back up \xff", "|a|\n|-|\n||", strings.Repeat("é-", 400),
		"0 1 2 3 4 5 6 7 8 9 b c d e f g h j k l m n o p q r u v w x y z 10 11 12",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		dir := searchableManual()
		dir["fuzz.md"] = &fstest.MapFile{Data: []byte("# Fuzz\n\n" + strings.ToValidUTF8(text, " "))}
		r := ask(Handler(dir, ""), "GET", "/docs/search?q="+url.QueryEscape(text))
		if r.StatusCode != http.StatusOK || !utf8.ValidString(r.text) || strings.Contains(r.text, "<img") || strings.Count(r.text, "<li>") > maxResults {
			t.Errorf("status %d:\n%s", r.StatusCode, r.text)
		}
	})
}

func BenchmarkSearch(b *testing.B) {
	h := Handler(os.DirFS("../docs"), "")
	ask(h, "GET", "/docs/search")
	for name, text := range map[string]string{"question": "why is my query not producing output?", "longest": synonymList} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				ask(h, "GET", "/docs/search?q="+url.QueryEscape(text))
			}
		})
	}
}
