package latest

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/jsonscan"
)

func FuzzScannerAgreesWithEncodingJSON(f *testing.F) {
	for _, text := range []string{
		``, ` {"a" : [1, -0.5e+3, true, false, null, {}], "b":"]"} `, `[1,]`, `{"a"}`, `{1:2}`, `01`, `1.`, `-`, `nul`, `[1}`,
		`"\"\\\/\b\f\n\r\t\u00E9"`, `"\ud83d\ude00\ud83d\u0041\ude00\ud83d"`, `"\ud83d\u00g0"`, `"\u12`, `"\x"`, `"\`, "\"\n\"", "\"\xff\"",
		strings.Repeat("[", 64) + strings.Repeat("]", 64), strings.Repeat("[", 65) + strings.Repeat("]", 65),
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		start := jsonscan.Space(text, 0)
		end := jsonscan.Value(text, start, 0)
		_, depth := jsonscan.Measure(text)
		valid := json.Valid(text) && depth <= jsonscan.MaxDepth
		if got := jsonscan.Space(text, end) == len(text); got != valid {
			t.Fatalf("%q counts as valid: %t", text, got)
		}
		stringEnd := jsonscan.StringEnd(text, start)
		if !valid || text[start] != '"' || !utf8.Valid(text) {
			return
		}
		var want string
		err := json.Unmarshal(text, &want)
		if got := jsonscan.AppendUnescaped(nil, text[start+1:end-1]); err != nil || string(got) != want || stringEnd != end {
			t.Errorf("%q is %q and ends at %d, want %q and %d (%v)", text, got, stringEnd, want, end, err)
		}
	})
}
