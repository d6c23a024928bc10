package cli

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/textfile"
)

func TestJSONIsReadHoweverItIsGiven(t *testing.T) {
	const object = `{"tags":{"site":"Büro"}}`
	for name, tc := range map[string]struct{ value, stdin string }{
		"typed":          {value: object},
		"mark":           {value: "@" + configtest.File(t, "mark.json", "\ufeff"+object+"\r\n")},
		"standard input": {value: "-", stdin: "\ufeff" + object},
		"UTF-16":         {value: "@" + configtest.File(t, "utf16.json", utf16LE(object))},
	} {
		a := &App{Stdin: strings.NewReader(tc.stdin)}
		if got, err := a.JSONObject("twin patch", tc.value); err != nil || strings.TrimSpace(string(got)) != object {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// utf16LE writes a text as PowerShell's > does.
func utf16LE(s string) string {
	b := []byte{0xff, 0xfe}
	for _, r := range s {
		b = append(b, byte(r), byte(r>>8))
	}
	return string(b)
}

func TestBadInputNamesItsPlace(t *testing.T) {
	long := strings.Repeat(" ", textfile.MaxBytes+1)
	for _, tc := range []struct {
		value, stdin string
		parts        []string
	}{
		{value: "@" + configtest.File(t, "f.json", "{\n  \"a\": 1,\n}\n"), parts: []string{"f.json", "line 2, column 9", "comma"}},
		{value: `{"a":1`, parts: []string{"line 1", "unexpected end of JSON"}},
		{value: "{\"a\":\"B\xfcro\"}", parts: []string{"not UTF-8"}},
		{value: "@" + configtest.File(t, "latin.json", "{\n\"a\":\"B\xfcro\"}"), parts: []string{"latin.json", "line 2", "0xfc", "Windows-1252"}},
		{value: "-", stdin: long, parts: []string{"standard input", "larger than 4MiB"}},
		{value: "@/nonexistent/f", parts: []string{"/nonexistent/f"}},
		{value: "[1]", parts: []string{"[1]", "a JSON object"}},
	} {
		a := &App{Stdin: strings.NewReader(tc.stdin)}
		_, err := a.JSONObject("twin patch", tc.value)
		if err == nil {
			t.Errorf("%.60q was taken", tc.value)
			continue
		}
		for _, p := range tc.parts {
			if !strings.Contains(err.Error(), p) {
				t.Errorf("%.60q: %v lacks %q", tc.value, err, p)
			}
		}
	}
}
