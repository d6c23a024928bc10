package udf

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func base64Outcome(e *Engine, code string, args ...windows.Value) string {
	c := callOf(code, args...)
	c.Function.Base64 = true
	return outcome(e, c)
}

func TestBase64WorksAsInABrowser(t *testing.T) {
	e := newEngine(t)
	for code, want := range map[string]string{
		returning(`atob(' YW\nI ')`): "'ab'",
		returning(`atob('YQ=')`):     "InvalidCharacterError",
		returning(`atob('YWJjZ')`):   "InvalidCharacterError",
		returning(`atob('-_-_')`):    "InvalidCharacterError",
		returning(`btoa('€')`):       "InvalidCharacterError",
		"function first() { return atob() + '!' } function atob() { return 'own' }": "'own!'",
		"const atob = () => 'own'; function main() { return atob() }":               "'own'",
	} {
		if got := base64Outcome(e, code); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", code, got, want)
		}
	}
}

func FuzzBase64(f *testing.F) {
	for _, seed := range []string{"", "a", "\x00\xff", "\xfb\xff\xfe", "a longer text"} {
		f.Add([]byte(seed))
	}
	e := newEngine(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		text, letters := base64.StdEncoding.EncodeToString(data), make([]rune, len(data))
		for i, b := range data {
			letters[i] = rune(b)
		}
		got := base64Outcome(e, returning("atob(x) + btoa(atob(x))"), windows.StringOf(text))
		if want := "'" + string(letters) + text + "'"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
