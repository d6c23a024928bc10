package mqtttopic

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func setOf(t testing.TB, all ...Subscription) (s Set) {
	t.Helper()
	for _, sub := range all {
		var ok bool
		if s, ok = s.With(sub); !ok {
			t.Fatalf("no room for %q", sub.Filter)
		}
	}
	return s
}

func TestASetHasTheDocumentedBytes(t *testing.T) {
	s := setOf(t, Subscription{Filter: "a/b/#", Acked: true}, Subscription{Filter: "a/c", ID: 3})
	if want := Set("\x01\x00a/b/#\x00\x06\x02c\x00"); s != want || !s.Valid() {
		t.Errorf("got %q, want %q", s, want)
	}
	for n := range len(s) {
		if got, want := s[:n].Valid(), n == 0 || n == 8; got != want {
			t.Errorf("the first %d bytes: valid is %v", n, got)
		}
	}
}

func TestASetReplacesRemovesAndMatches(t *testing.T) {
	shared, exact := Subscription{Filter: "$share/g/a/+"}, Subscription{Filter: "a/bc", ID: 7, Acked: true}
	s := setOf(t, Subscription{Filter: "a/b"}, Subscription{Filter: "a/bc"}, shared, exact)
	s, found := s.Without("a/b") // the next entry shares its beginning
	if _, again := s.Without("a/b"); !found || again {
		t.Errorf("found %v, then %v", found, again)
	}
	for topic, want := range map[string][]Subscription{"a/bc": {exact, shared}, "a/b": {shared}, "g/a/b": nil} {
		if got := s.Match(topic); !slices.Equal(got, want) {
			t.Errorf("%s matches %v, want %v", topic, got, want)
		}
	}
}

func TestASetIsValidUTF8(t *testing.T) {
	long := strings.Repeat("x", 200)
	last := Subscription{Filter: long + "ö", ID: maxSubscriptionID, Acked: true} // ä and ö have the same first byte
	s := setOf(t, Subscription{Filter: long + "ä", ID: 100}, last)
	if !utf8.ValidString(string(s)) || !s.Valid() || !slices.Equal(s.Match(last.Filter), []Subscription{last}) {
		t.Errorf("the set is %q", s)
	}
}

func TestASetIsBounded(t *testing.T) {
	for format, want := range map[string]int{"%d": MaxSetFilters, "%d" + strings.Repeat("x", 1000): 6, "living-room/switch/relay_%03d/command": 507} {
		var s Set
		n := 0
		for ok := true; ok; n++ {
			s, ok = s.With(Subscription{Filter: fmt.Sprintf(format, n)})
		}
		if n--; n > want || n < want*9/10 || !s.Valid() {
			t.Errorf("%.40s: %d filters fit, want about %d", format, n, want)
		}
	}
}

func FuzzSet(f *testing.F) {
	f.Add("\x01\x00a/b/#\x00\x06\x02c\x00", "a/b")
	f.Fuzz(func(t *testing.T, text, topic string) {
		s := Set(text)
		if s.Match(topic); !s.Valid() || CheckGeneric(topic) != nil {
			return
		}
		sub := Subscription{Filter: topic, ID: 5}
		if next, ok := s.With(sub); ok && (!next.Valid() || !slices.Contains(next.Match(topic), sub)) {
			t.Errorf("%q with %q is %q", s, topic, next)
		}
	})
}
