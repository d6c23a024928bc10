package jsonscan

import (
	"encoding/json"
	"testing"
)

// nonFiniteSamples maps texts to their results. An empty result means that the text stays as it is.
var nonFiniteSamples = map[string]string{
	`{"a":nan,"b":5}`:                            `{"a":null,"b":5}`,
	` [NaN, -nan,inf ,-Infinity,+Inf,[NAN]]`:     ` [null, null,null ,null,null,[null]]`,
	"{\"a\":\n  nan\n}":                          "{\"a\":\n  null\n}",
	`{"a\\":nan,"b":"\",nan"}`:                   `{"a\\":null,"b":"\",nan"}`,
	"{\"a\":\"cut\\\n{\"b\":\":nan\",\"c\":inf}": "{\"a\":\"cut\\\n{\"b\":\":nan\",\"c\":null}",
	`{"nan":"nan","b":"[inf]"}`:                  "",
	`[nano,info,--inf,1nan,-]`:                   "",
	`a,nan`:                                      "",
	`{"a":`:                                      "",
	``:                                           "",
}

func TestOnlyBareNonFiniteNumbersBecomeNull(t *testing.T) {
	t.Parallel()
	for text, want := range nonFiniteSamples {
		got, changed := NullNonFinite([]byte(text))
		if want == "" {
			want = text
		}
		if string(got) != want || changed != (want != text) {
			t.Errorf("%s: got %s and %t, want %s", text, got, changed, want)
		}
	}
}

func FuzzNullNonFinite(f *testing.F) {
	for text := range nonFiniteSamples {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, changed := NullNonFinite(text)
		if changed && json.Valid(text) {
			t.Fatalf("valid JSON has become %q", got)
		}
		if again, changed := NullNonFinite(got); changed {
			t.Fatalf("a second pass turns %q into %q", got, again)
		}
	})
}
