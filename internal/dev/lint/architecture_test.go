package lint_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestEachWalkNamesAFileOnce holds docs/internals/architecture.md to what it is for: one reads
// its files in their order, and is never sent back.
func TestEachWalkNamesAFileOnce(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`\]\(\.\./\.\./([^)]+\.go)\)`)
	walks := strings.Split(string(page), "\n## ")[1:]
	for _, walk := range walks {
		title, _, _ := strings.Cut(walk, "\n")
		seen := map[string]bool{}
		for _, m := range link.FindAllStringSubmatch(walk, -1) {
			if seen[m[1]] {
				t.Errorf("%s: %s comes twice", title, m[1])
			}
			seen[m[1]] = true
			if _, err := os.Stat("../../../" + m[1]); err != nil {
				t.Errorf("%s: %v", title, err)
			}
		}
		if len(seen) == 0 {
			t.Errorf("%s: no file is named", title)
		}
	}
}
