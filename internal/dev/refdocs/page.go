package refdocs

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Entry is one generated item of a page.
type Entry struct {
	Name string // selects the block
	Text string // Markdown that ends with a newline
}

var block = regexp.MustCompile(`(?s)(<!-- make docs: ([^\n]*) -->\n).*?(<!-- end of make docs -->)`)

// Check fails the test if the generated blocks of the page at path differ from entries. With
// update, it rewrites the page instead. Each block starts with header.
func Check(t testing.TB, path string, update bool, header string, entries []Entry) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(b), "\r\n", "\n") // Git may check files out with CRLF
	want, err := render(page, header, entries)
	switch {
	case err != nil:
		t.Fatalf("%s: %v", path, err)
	case want == page:
	case update:
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date; run \"make docs\" to regenerate it\n%s", path, firstDifference(page, want))
	}
}

// render returns page with its blocks regenerated. Every entry must have a block, and every
// prefix an entry, so that nothing is silently left out and no section is left empty.
func render(page, header string, entries []Entry) (string, error) {
	var prefixes []string
	for _, m := range block.FindAllStringSubmatch(page, -1) {
		prefixes = append(prefixes, strings.Fields(m[2])...)
	}
	texts := map[string]string{}
	for _, e := range entries {
		longest := ""
		for _, p := range prefixes {
			if strings.HasPrefix(e.Name, p) && len(p) > len(longest) {
				longest = p
			}
		}
		if longest == "" {
			return "", fmt.Errorf("no section lists %s; add its prefix to a <!-- make docs: ... --> marker, then run \"make docs\"", e.Name)
		}
		texts[longest] += e.Text
	}
	for _, p := range prefixes {
		if texts[p] == "" {
			return "", fmt.Errorf("nothing in the code matches the prefix %s; remove it from its marker, then run \"make docs\"", p)
		}
	}
	return block.ReplaceAllStringFunc(page, func(old string) string {
		m := block.FindStringSubmatch(old)
		text := m[1] + "\n" + header
		for _, p := range strings.Fields(m[2]) {
			text += texts[p]
		}
		return text + "\n" + m[3]
	}), nil
}

func firstDifference(page, want string) string {
	have, wanted := strings.Split(page, "\n"), strings.Split(want, "\n")
	for i := range min(len(have), len(wanted)) {
		if have[i] != wanted[i] {
			return fmt.Sprintf("line %d is:   %s\nand should be: %s", i+1, have[i], wanted[i])
		}
	}
	return "the page has the wrong length"
}
