package main

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
)

// fences writes ~~~ as ```, which a raw string can't contain.
func fences(s string) string { return strings.ReplaceAll(s, "~~~", "```") }

func TestPagesAreWellFormedAndTheirExcerptsAreCurrent(t *testing.T) {
	for _, path := range pages {
		if _, err := loadPage(os.DirFS("../.."), path); err != nil {
			t.Error(err)
		}
	}
}

func TestParseFindsCommandsAndTheirOutput(t *testing.T) {
	got, err := parse(fences(`<!-- test: hub --config a.yaml -->
~~~sh
# a comment, not a heading
echo a
~~~
Prose.
~~~text
a
~~~
1. In a list:
   <!-- test: exit 2 -->
   ~~~sh
   exit 2
   ~~~
## A heading
~~~text
not output
~~~
<!-- test: save q.sql -->
~~~sql
SELECT 1
~~~
~~~yaml
not: run
~~~`))
	want := []step{
		{line: 1, action: background, text: "gemello serve --config a.yaml\n", output: "…\n…msg=ready…"},
		{line: 2, action: foreground, text: "# a comment, not a heading\necho a\n", output: "a\n"},
		{line: 12, action: foreground, text: "exit 2\n", exit: 2},
		{line: 20, action: save, text: "SELECT 1\n", file: "q.sql"},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}

func TestMistakesInAPageAreReportedWithTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"\n<!-- test: skp -->\n~~~sh\n~~~":           "p.md:2: unknown test comment",
		"<!-- test: skip -->\n~~~sh\n~~~":            "p.md:1: skip needs a reason",
		"<!-- test: background -->\n\n~~~sh\n~~~":    "p.md:1: a fenced block must follow",
		"<!-- test: save ../x -->\n~~~sh\n~~~":       "p.md:1: save needs a relative path",
		"~~~sh\necho":                                "p.md:1: the fenced block is not closed",
		"<!-- test: from a.py -->\n~~~\nx = 2\n~~~":  "p.md:2: the block is not an excerpt of a.py",
		"<!-- test: from no.py -->\n~~~\nx = 1\n~~~": "p.md:2: open no.py",
	} {
		files := fstest.MapFS{"p.md": {Data: []byte(fences(text))}, "a.py": {Data: []byte("x = 1\n")}}
		if _, err := loadPage(files, "p.md"); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestOutputMatchesExceptForTimesBlanksAndWildcards(t *testing.T) {
	for _, c := range []struct {
		shown, output string
		want          bool
	}{
		{"a  b\n", "a b\n\n", true},
		{"at 2026-01-02T03:04:05Z", "at 2031-12-31T23:59:59.1234567+01:00", true},
		{"a…z", "a to z", true},
		{"a\n…\nz", "a\nz", true},
		{"a\n…\nz", "a\nb\nc\nz", true},
		{"a…z", "a\nz", false},
		{"at 2026-01-02T03:04:05Z", "at null", false},
		{`{"n":2}`, `{"n":21}`, false},
		{"a.c", "abc", false},
		{"a", "a\nwarning", false},
		{"a\nb", "b\na", false},
		{"a", "", false},
	} {
		if got := matches(c.shown, c.output); got != c.want {
			t.Errorf("matches(%q, %q) = %v", c.shown, c.output, got)
		}
	}
}

func TestAPageFailsWhenItDoesNotWorkAsPrinted(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	w := workspace{t.TempDir()}
	if err := os.Mkdir(w.shared(), 0o755); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"~~~sh\nA=1\n~~~\n~~~sh\necho $A\n~~~\n~~~text\n1\n~~~":                                                   "",
		"<!-- test: exit 3 -->\n~~~sh\n(exit 3)\n~~~\n~~~sh\ntrue\n~~~":                                           "",
		"<!-- test: background -->\n~~~sh\necho up; tail -f /dev/null\n~~~\n~~~text\nup\n~~~\n~~~sh\ntrue\n~~~":   "",
		"<!-- test: background -->\n~~~sh\necho down\n~~~\n~~~text\nup\n~~~\n~~~sh\ntrue\n~~~":                    "p.md:2: the block ended without the expected output",
		"<!-- test: eventually -->\n~~~sh\necho x >>n; test $(wc -l <n) -gt 1; cat n\n~~~\n~~~text\nx\nx\nx\n~~~": "",
		"~~~sh\necho 2\n~~~\n~~~text\n1\n~~~":                                                                     "p.md:1: the output differs",
		"~~~sh\necho 'x: warning: late'\n~~~":                                                                     "p.md:1: the page does not show this warning: x: warning: late",
		"~~~sh\necho 'warning: late'\n~~~\n~~~text\n…\n~~~":                                                       "p.md:1: the page does not show this warning",
		"~~~sh\necho 'warning: late'\n~~~\n~~~text\nwarning: …\n~~~":                                              "",
		"<!-- test: warns late -->\n~~~sh\necho 'x: warning: too late'\n~~~":                                      "",
		"~~~sh\nfalse\ntrue\n~~~":                   "p.md:1: a command failed",
		"~~~sh\nfalse | cat\n~~~":                   "p.md:1: a command failed",
		"<!-- test: exit 1 -->\n~~~sh\ntrue\n~~~":   "p.md:2: the exit code is 0, expected 1",
		"<!-- test: skip why -->\n~~~sh\ntrue\n~~~": "p.md: the page has no sh block",
	} {
		steps, err := parse(fences(text))
		if err != nil {
			t.Fatal(err)
		}
		err = w.run(t.Context(), nil, page{"p.md", steps})
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
