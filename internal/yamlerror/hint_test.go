package yamlerror

import (
	"strings"
	"testing"
)

func TestTheHintNamesTheLineOfTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"name: a\nfor: 1m\nwhen: [DS18B20-1].Temperature > 30\n": "; line 3 has a value",
		"- when: 'on' = state\r\n":                               "; line 1 has a value",
		"query: |\n  SELECT\n\n  \ta\nb:\u00a0c\n":               "; line 5 contains a non-breaking space",
		"a:\n\tb: c\n": "; line 2 is indented with a tab",
		"a: [b, c] # d\r\ne: 'it''s'\r\nf: [[1], 2]\ng: [": "",
	} {
		if got := Hint([]byte(text)); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
