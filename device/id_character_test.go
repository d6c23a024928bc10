package device

import (
	"strings"
	"testing"
)

func TestAnInvalidIDNamesTheCharacterAsItWasTyped(t *testing.T) {
	for id, want := range map[string]string{
		"café":                   "the character 'é' at position 3",
		"温度":                     "the character '温' at position 0",
		"a b":                    "the character ' ' at position 1",
		"caf\xe9":                "the byte 0xe9, which is not UTF-8, at position 3",
		strings.Repeat("é", 100): "the character 'é' at position 0",
		strings.Repeat("é", 130): "130 characters",
	} {
		if err := ValidID(id); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", id, err, want)
		}
	}
}
