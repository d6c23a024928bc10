package pattern

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

func TestAmbiguityAloneDropsNothing(t *testing.T) {
	r := newRig(t, 999, "MEASURES COUNT(A.*) AS a, SUM(B.id) AS b PATTERN (S ((A | B)+)+ C) DEFINE S AS id = 0, C AS id = 500")
	for id := range 501 {
		r.feed(reading{second: id, id: id})
	}
	r.must(r.Advance(tick(1000)))
	if want := []string{`999 {"a":499,"b":null}`}; !slices.Equal(r.rows, want) || r.letters != nil {
		t.Errorf("rows %q, letters %q", r.rows, r.letters)
	}
}

// Each subset of the rows has its own sum, so the ways double with each row.
const exponential = "MEASURES FIRST(id) AS id PATTERN ((A | B)+ C) DEFINE A AS v > 0, B AS v > 0, C AS v = 0 AND SUM(A.v) > 0"

func TestAnExponentialPatternDropsTheSameMatchesInARebuild(t *testing.T) {
	const seconds, last = 15, 24
	run := func(from int) *rig {
		r := newRig(t, seconds, exponential)
		for id := from; id < last; id++ {
			r.letters = nil
			if r.feed(reading{second: id, id: id, v: 1 << id}); r.Size().Memory > 1<<20 {
				t.Fatalf("the key holds %d bytes", r.Size().Memory)
			}
		}
		r.feed(reading{second: last, id: last})
		return r
	}
	all, rebuilt := run(0), run(last-1-seconds)
	if len(all.rows) != 12 || !slices.Equal(all.rows, rebuilt.rows) || !slices.Equal(all.letters, rebuilt.letters) {
		t.Errorf("the first run gives %q %q, and the rebuild %q %q", all.rows, all.letters, rebuilt.rows, rebuilt.letters)
	}
	want := "the starting row at " + tick(11).String() + ", because the key 0 exceeded the limit of 10000 partial matches"
	if len(all.letters) != 1 || !strings.Contains(all.letters[0], want) {
		t.Errorf("the letters are %q", all.letters)
	}
}

func TestALimitDropsAMatchInsteadOfShorteningIt(t *testing.T) {
	for _, c := range []struct {
		limit, clauses string
		rows           int
	}{
		{"4 MiB", "LEN(FIRST(REPLICATE('x', 500000 + v))) AS n PATTERN (A+)", 6},
		{"work for one row", "1 AS n PATTERN (A+) DEFINE A AS LEN(REPLICATE('x', 900000 + COUNT(*))) > 0", 11},
		{"100000 rows", "Classifier() AS c PATTERN (S A+) DEFINE S AS id = 0", maxClassified + 1},
	} {
		r := newRig(t, 9, "MEASURES FIRST(id) AS id, "+c.clauses)
		for id := range c.rows {
			r.add(reading{id: id})
		}
		r.must(r.Advance(tick(10)))
		if len(r.letters) == 0 || !strings.Contains(r.letters[0], c.limit) || strings.Contains(strings.Join(r.rows, ""), `"id":0`) {
			t.Errorf("%s: rows %.50q, letters %q", c.limit, r.rows, r.letters)
		}
	}
}

func TestExplainSaysWhatAKeyWaitsFor(t *testing.T) {
	r := newRig(t, 60, "MEASURES A.id AS id PATTERN (A (B | C) B*) DEFINE A AS v = 1")
	expect := func(second int, needsInput bool, text string) {
		t.Helper()
		for _, key := range [][]byte{nil, keyOf(0)} {
			if p, ok, err := r.Explain(key); !ok || err != nil || p.Time != tick(second) || p.NeedsInput != needsInput || !strings.Contains(p.Text, text) {
				t.Errorf("key %x: %+v, %t, %v", key, p, ok, err)
			}
		}
		if p, ok, _ := r.Explain(keyOf(1)); ok {
			t.Errorf("another key has %+v", p)
		}
	}
	r.add(reading{second: 1, v: 1})
	expect(1, false, "1 row is waiting for the watermark")
	r.must(r.Advance(tick(2)))
	expect(61, true, "must match B or C,")
	r.feed(reading{second: 2})
	expect(61, false, "can still grow by a row that matches B before")
}

const (
	storedClauses = "MEASURES Classifier() AS c, AVG(B.v) AS b PATTERN (A B+) DEFINE A AS v = 1, B AS v > A.v"
	storedWay     = "0100" + "11" + "020302" + "080000010001000100" + "0403060302"
	stored        = "01" + "18" + "8096980000000000" + "00000007" + "0000000000000000" + "00" + "010300" + "14" + storedWay + "14" + storedWay
)

func TestTheStoredFormatIsStable(t *testing.T) {
	r := newRig(t, 60, storedClauses)
	r.feed(reading{second: 1, id: 7, v: 1})
	r.feed(reading{second: 2, id: 8, v: 3})
	b := appendAttempts(nil, &r.keys.First().Value)
	if got := hex.EncodeToString(b); got != stored {
		t.Errorf("\n got %s\nwant %s", got, stored)
	}
	for n := range b {
		if r.decodeAttempts(b[:n], new(attempts)) == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func FuzzStoredAttempts(f *testing.F) {
	seed, _ := hex.DecodeString(stored)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, b []byte) {
		r := newRig(t, 60, storedClauses)
		if e, _ := r.keys.Open(keyOf(0)); r.decodeAttempts(b, &e.Value) == nil {
			r.feed(reading{second: 3, v: 4})
			r.restart(1)
			r.must(r.Advance(tick(999)))
		}
	})
}

func BenchmarkRow(b *testing.B) {
	for name, pattern := range map[string]string{"no attempt": "B A", "100 attempts": "A+ B"} {
		b.Run(name, func(b *testing.B) {
			r := newRig(b, 100, "MEASURES FIRST(A.id) AS a, MAX(A.v) AS v PATTERN ("+pattern+") DEFINE A AS v < 9, B AS v = 9")
			b.ReportAllocs()
			for id := 0; b.Loop(); id++ {
				r.feed(reading{second: id, id: id, v: id % 9})
			}
		})
	}
}
