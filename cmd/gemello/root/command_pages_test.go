package root_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^ *```[^\n]*\n(.*?)^ *```[^\n]*$")
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

// Whoever types what a page prints gets no complaint about a command or flag.
func TestPagesPrintCommandsThatExist(t *testing.T) {
	pages, err := filepath.Glob("../../../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	root, seen := cmdtest.Root(t), 0
	for _, page := range append(pages, "../../../README.md", "../../../CONTRIBUTING.md", "../../../SECURITY.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		var whole, named []string
		plain := codeBlock.ReplaceAllStringFunc(string(text), func(block string) string {
			whole = append(whole, commandLines(block)...)
			return ""
		})
		for line := range strings.Lines(strings.ReplaceAll(plain, "\\\n", " ")) {
			if strings.HasPrefix(line, "    ") {
				whole = append(whole, commandLines(line)...)
			}
		}
		for _, span := range codeSpan.FindAllStringSubmatch(plain, -1) {
			named = append(named, commandLines(strings.ReplaceAll(span[1], "\n", " "))...)
		}
		for _, line := range whole {
			if seen++; strings.Contains(line, "…") || strings.HasPrefix(line, "gemello is running") { // what serve --demo says
				continue
			}
			if err := parses(root, line, ""); err != nil {
				t.Errorf("%s: %s: %v", filepath.Base(page), line, err)
			}
		}
		for _, line := range named {
			seen++
			if err := exists(root, line); err != nil {
				t.Errorf("%s: %s: %v", filepath.Base(page), line, err)
			}
		}
	}
	if seen < 100 {
		t.Errorf("%d commands were found", seen)
	}
}
