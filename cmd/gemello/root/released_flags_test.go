package root_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// Scripts that were written for a released build must keep working.
func TestEveryReleasedCommandAndFlagStillExists(t *testing.T) {
	text, err := os.ReadFile("../testdata/released/flags.txt")
	if err != nil {
		t.Fatal(err)
	}
	root := cmdtest.Root(t)
	root.InitDefaultVersionFlag()
	for line := range strings.Lines(string(text)) {
		if err := exists(root, strings.TrimSpace(line)); err != nil {
			t.Error(err)
		}
	}
}
