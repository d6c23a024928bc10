package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestListsGoByNameWithPrefixAndDelimiter(t *testing.T) {
	s := open(t, nil)
	names := []string{"a", "b-1", "b.x", "b/1", "b/2/x", "b/2/y", "b0", "c//d", "c/e", "d:1/x", "f/"}
	for _, n := range names {
		put(t, s, n, "x")
	}
	slices.Sort(names)
	for _, c := range []struct{ prefix, delimiter, want string }{
		{"", "", strings.Join(names, " ")},
		{"b", "", "b-1 b.x b/1 b/2/x b/2/y b0"},
		{"b/", "", "b/1 b/2/x b/2/y"},
		{"b/2", "", "b/2/x b/2/y"},
		{"", "/", "a b-1 b.x b/* b0 c/* d:1/* f/*"},
		{"b/", "/", "b/1 b/2/*"},
		{"d:", "", "d:1/x"},
		{"none/", "", ""},
		{"a/x", "", ""},
	} {
		for _, most := range []int{1, 3, 100} { // pages are the same list
			var got []string
			q := Query{Container: "uploads", Prefix: c.prefix, Delimiter: c.delimiter, Max: most}
			for {
				entries, next, err := s.List(t.Context(), q)
				if err != nil || len(entries) > most {
					t.Fatalf("%d entries: %v", len(entries), err)
				}
				for _, e := range entries {
					if e.Prefix {
						e.Name += "*"
					}
					got = append(got, e.Name)
				}
				if next == "" {
					break
				}
				q.From = next
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("prefix %q, delimiter %q, pages of %d: %v, want %s", c.prefix, c.delimiter, most, got, c.want)
			}
		}
	}
}

func BenchmarkListAFolder(b *testing.B) {
	s, err := Open(Options{Dir: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	if err := s.Create("uploads"); err != nil {
		b.Fatal(err)
	}
	for i := range 200 {
		r := ref(fmt.Sprintf("ns/hub/$default/ownership/%d", i))
		p, err := s.Write(b.Context(), r, strings.NewReader(""), 0)
		if err == nil {
			_, err = s.Put(b.Context(), r, p, Properties{}, nil)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		if l, _, err := s.List(b.Context(), Query{Container: "uploads", Prefix: "ns/hub/$default/", Max: 1000}); err != nil || len(l) != 200 {
			b.Fatal(len(l), err)
		}
	}
}
