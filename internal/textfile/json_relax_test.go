package textfile

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestRelaxJSONBlanksCommentsAndLastCommas(t *testing.T) {
	for text, want := range map[string]string{
		`[1,2,]`:                `[1,2 ]`,
		"{\"a\":1, // b\n}":     "{\"a\":1      \n}",
		"# a\n[/* b\nc */1]":    "   \n[    \n    1]",
		`["//", "#,]", "\",]"]`: `["//", "#,]", "\",]"]`,
		`[,]`:                   `[,]`,
		`[1,,]`:                 `[1,,]`,
		`[1 /* 2,]`:             `[1 /* 2,]`,
	} {
		if got := string(RelaxJSON([]byte(text))); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestAJSONErrorNamesTheCharacterAsItWasTyped(t *testing.T) {
	if err := CheckJSON([]byte(`{"a": été}`)); err == nil || !strings.Contains(err.Error(), "column 7: invalid character 'é'") {
		t.Error(err)
	}
}

func FuzzRelaxJSON(f *testing.F) {
	for _, text := range []string{`[1,]`, "{\"a\":\"\\\"\", /* */ } // x", "\"\\", "/*"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got := RelaxJSON(text)
		if len(got) != len(text) || bytes.Count(got, []byte("\n")) != bytes.Count(text, []byte("\n")) {
			t.Errorf("%q has other positions than %q", got, text)
		}
		if json.Valid(text) && !bytes.Equal(got, text) {
			t.Errorf("valid JSON %q became %q", text, got)
		}
	})
}
