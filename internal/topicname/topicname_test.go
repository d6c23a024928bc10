package topicname

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckSaysWhatIsWrong(t *testing.T) {
	for name, want := range map[string]string{
		"Hot-rooms_2.a":          "<nil>",
		"...":                    "<nil>",
		strings.Repeat("a", 249): "<nil>",
		strings.Repeat("a", 250): "it has 250 characters",
		"":                       "it is empty",
		"hot rooms":              "it has the character ' '",
		"café":                   "it has the character 'é'",
		"a\nb":                   `it has the character '\n'`,
		"..":                     "the names . and .. are reserved",
	} {
		if got := fmt.Sprint(Check(name)); got != want {
			t.Errorf("%q: %s, want %s", name, got, want)
		}
	}
}
