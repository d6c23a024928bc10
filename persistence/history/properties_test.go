package history

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"
)

func TestPropertiesOfABag(t *testing.T) {
	for bag, want := range map[string]string{
		"":                               "",
		"%24.mid=7&alert=a%20%22b%22%2B": `{"$.mid":"7","alert":"a \"b\"+"}`,
		"raw=%FF&raw=%0A%5C&empty=":      `{"raw":{"base64":"/w=="},"raw":"\u000a\\","empty":""}`,
	} {
		got := AppendProperties(nil, BagProperties(bag))
		if back := AppendBag(nil, got); string(got) != want || string(back) != bag {
			t.Errorf("%q became %s and then %q, want %s", bag, got, back, want)
		}
	}
}

func FuzzProperties(f *testing.F) {
	f.Add("name", "\ufeff\x7f\"}")
	f.Add(`{"a":"b"`, "\xff")
	f.Fuzz(func(t *testing.T, name, value string) {
		for range EachProperty([]byte(name)) { // any text is safe to read
		}
		stored := AppendProperties(nil, func(yield func(string, string) bool) { _ = yield(name, value) && yield("last", "1") })
		var got []string
		for name, value := range EachProperty(stored) {
			got = append(got, name, value)
		}
		if !json.Valid(stored) || utf8.ValidString(name) && !slices.Equal(got, []string{name, value, "last", "1"}) {
			t.Errorf("%s reads as %q", stored, got)
		}
	})
}
