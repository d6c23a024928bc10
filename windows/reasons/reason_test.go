package reasons

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A code without a message counts as unknown, so a ledger would lose it at the next start.
func TestEachCodeHasAMessageAndIsDocumented(t *testing.T) {
	source, noSource := os.ReadFile("reason.go")
	page, noPage := os.ReadFile("../../docs/internals/formats/repairs.md")
	if err := errors.Join(noSource, noPage); err != nil {
		t.Fatal(err)
	}

	declared := regexp.MustCompile(` Code = "(.+?)"`).FindAllStringSubmatch(string(source), -1)
	if len(declared) != len(texts) {
		t.Errorf("%d codes are declared, and %d have a message", len(declared), len(texts))
	}

	for _, match := range declared {
		code := match[1]
		if texts[Code(code)] == "" {
			t.Errorf("the code %s has no message", code)
		}
		if !strings.Contains(string(page), "`"+code+"`") {
			t.Errorf("the page of the format lacks the code %s", code)
		}
	}
}
