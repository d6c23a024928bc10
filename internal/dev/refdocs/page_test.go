package refdocs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const twoBlocks = "intro\n<!-- make docs: log. -->\n%s<!-- end of make docs -->\nmore\n<!-- make docs: log.tls. hub -->\n%s<!-- end of make docs -->\n"

var threeEntries = []Entry{{"hub", "1\n"}, {"log.tls.ca", "2\n"}, {"log.listen", "3\n"}}

// failures records what a check reports.
type failures struct {
	testing.TB
	text string
}

func (f *failures) Errorf(format string, args ...any) { f.text += fmt.Sprintf(format, args...) }

func TestAStalePageFailsUntilItIsUpdated(t *testing.T) {
	path := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, fmt.Appendf(nil, twoBlocks, "old\n", ""), 0o600); err != nil {
		t.Fatal(err)
	}
	stale := &failures{TB: t}
	Check(stale, path, false, "H\n", threeEntries)
	if !strings.Contains(stale.text, "make docs") {
		t.Errorf("a stale page is reported as %q", stale.text)
	}
	Check(t, path, true, "H\n", threeEntries)
	Check(t, path, false, "H\n", threeEntries)
	got, err := os.ReadFile(path)
	if want := fmt.Sprintf(twoBlocks, "\nH\n3\n\n", "\nH\n2\n1\n\n"); err != nil || string(got) != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestEntriesAndPrefixesMustMatch(t *testing.T) {
	page := fmt.Sprintf(twoBlocks, "", "")
	for want, entries := range map[string][]Entry{
		"no section lists data": append([]Entry{{"data", "4\n"}}, threeEntries...),
		"the prefix hub":        threeEntries[1:],
	} {
		if _, err := render(page, "", entries); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestHelpTextBecomesMarkdown(t *testing.T) {
	for text, want := range map[string]string{
		"unless log.auth_file is set":             "Unless `log.auth_file` is set.",
		"address (HOST:PORT); see <data>/pki":     "Address (`HOST:PORT`); see `<data>/pki`.",
		"the node's rule, such as 'accept a b'.":  "The node's rule, such as `accept a b`.",
		"--json prints\n`a_b c` (or COUNT(*)), 1": "`--json` prints `a_b c` (or `COUNT(*)`), 1.",
	} {
		if got := Sentence(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got, want := Row("a|b", ""), "| a\\|b |  |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
