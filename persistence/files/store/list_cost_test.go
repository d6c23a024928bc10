package store

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestAListOfFoldersIsLinear(t *testing.T) {
	s := open(t, nil)
	allocs := func(folders int) float64 {
		for i := range folders {
			byHand(t, s, fmt.Sprintf("d%03d/f", i))
		}
		return testing.AllocsPerRun(1, func() {
			if l, _, err := s.List(t.Context(), Query{Container: "uploads", Delimiter: "/", Max: 5000}); err != nil || len(l) != folders {
				t.Fatal(len(l), err)
			}
		})
	}
	if few, many := allocs(20), allocs(200); many > 12*few {
		t.Errorf("%v allocations for 20 folders, %v for 200", few, many)
	}
}

// Small batches make the lister read each directory several times.
func TestListsAgreeWithASortedSlice(t *testing.T) {
	s := open(t, nil)
	r := rand.New(rand.NewPCG(3, 4))
	text := func(n int) string {
		b := make([]byte, n)
		for i := range b {
			b[i] = "a-0/"[r.IntN(4)]
		}
		return strings.ReplaceAll(strings.ReplaceAll(string(b), "//", "/a"), "//", "/a")
	}
	var names []string
	for range 80 {
		name := "a" + text(r.IntN(6)) + "-"
		if !slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n+"/", name+"/") || strings.HasPrefix(name, n+"/") }) {
			names = append(names, name)
			byHand(t, s, name)
		}
	}
	slices.Sort(names)
	if err := s.root.MkdirAll("uploads/a0empty/below", 0o700); err != nil {
		t.Fatal(err)
	}
	for range 100 {
		q := Query{Container: "uploads", Prefix: ("a" + text(2))[:r.IntN(4)], Delimiter: text(r.IntN(3)), Max: 1 + r.IntN(30)}
		var want, got []string
		for _, name := range names {
			rest, ok := strings.CutPrefix(name, q.Prefix)
			if first, _, cut := strings.Cut(rest, q.Delimiter); cut && q.Delimiter != "" {
				name = q.Prefix + first + q.Delimiter
			}
			if ok && !slices.Contains(want, name) {
				want = append(want, name)
			}
		}
		for range len(names) + 1 {
			l := &lister{store: s, Query: q, batch: 2 + r.IntN(8)}
			if err := l.run(t.Context()); err != nil {
				t.Fatal(err)
			}
			for _, e := range l.entries {
				got = append(got, e.Name)
			}
			if q.From = l.next; q.From == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%+v:\n got %q\nwant %q", q, got, want)
		}
	}
}

func TestAPageOfLargeEntriesEndsEarly(t *testing.T) {
	s := open(t, nil)
	for _, name := range []string{"a", "b", "c"} {
		if err := tryPut(t, s, name, 0, Properties{Headers: Headers{ContentType: strings.Repeat("x", maxPageBytes/2)}}); err != nil {
			t.Fatal(err)
		}
	}
	if l, next, err := s.List(t.Context(), Query{Container: "uploads", Max: 5000}); err != nil || len(l) != 2 || next != "c" {
		t.Errorf("%d entries, next %q: %v", len(l), next, err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if l, _, err := s.List(gone, Query{Container: "uploads", Max: 5000}); !errors.Is(err, context.Canceled) || len(l) > 0 {
		t.Errorf("for a client that has gone: %d entries, %v", len(l), err)
	}
}
