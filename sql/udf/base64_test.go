package udf

import (
	"encoding/base64"
	"os"
	"regexp"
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

func TestTheLoRaWANExampleInventsNoValue(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/sql-user-functions.md")
	if err != nil {
		t.Fatal(err)
	}
	e, code := newEngine(t), regexp.MustCompile("function main\\(base64[^`]*").FindString(string(page))
	null := base64Outcome(e, returning("null"))
	for _, c := range []struct {
		data windows.Value
		want string
	}{
		{windows.StringOf("CGY="), "21.5"},
		{windows.StringOf("CA=="), "expected 2 bytes"},
		{windows.StringOf(""), null},
		{windows.Value{}, null},
	} {
		if got := base64Outcome(e, code, c.data, windows.BigintOf(1)); !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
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
