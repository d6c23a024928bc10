package sql

import (
	"fmt"
	"slices"
	"testing"
)

// A query is left out only where WHERE is not true and nothing fails.
func TestLookupLeavesOutWhatHasNoEffect(t *testing.T) {
	wheres := []string{
		"site = 's1'", "'s1' = site", "site IN ('s1', 's2')", "n = 7", "n IN (7, 8)", "n = '7'", "site = 7", "n = 7.0",
		"f > 3 AND site = 's1'", "site = 's1' AND CAST(f AS bigint) > 3", "CAST(f AS bigint) > 3 AND site = 's1'",
		"site = 's1' AND (n = 7 AND CAST(f AS bigint) > 3)", "site <> 's1'", "site NOT IN ('s1')", "site = 's1' OR n = 7", "NOT site = 's1'",
		"site IN ('s1', NULL)", "site IN ('s1', 7)", "site LIKE 's%' AND site = 's2'", "site = UPPER('s1')", "n IS NULL AND site = 's1'",
		"site = 's1' AND site = 's2'", "site = n", "n BETWEEN 3 AND 9 AND site = 's2'", "a.b = 's1'",
	}
	var queries []*Query
	var all []int
	for i, where := range wheres {
		list, err := Compile("SELECT n INTO o FROM s WHERE "+where, Options{})
		if err != nil {
			t.Fatal(where, err)
		}
		queries, all = append(queries, list...), append(all, i)
	}
	s := NewScanner(queries...)
	l := s.Lookup(all)
	for _, site := range []string{`"s1"`, `"s2"`, `"S1"`, `"7"`, `""`, "7", "7.0", "null", "true", `{"a":1}`} {
		for _, n := range []string{"7", "7.0", "7.5", `"7"`, `"x"`, "null", "99999999999999999999"} {
			for _, f := range []string{"5", `"five"`, "null"} {
				text := fmt.Sprintf(`{"site":%s,"n":%s,"f":%s,"a":{"b":%s}}`, site, n, f, site)
				if err := s.Scan([]byte(text), &Envelope{}); err != nil {
					t.Fatal(err)
				}
				try := slices.Clone(l.Rest())
				l.Find(func(i int, accepts bool) {
					if try = append(try, i); accepts && !queries[i].Accept(s.Env(i)) {
						t.Errorf("%s is not true for %s", wheres[i], text)
					}
				})
				for i, q := range queries {
					env := s.Env(i)
					if accepts := q.Accept(env); !slices.Contains(try, i) && (accepts || len(env.Errors) > 0) {
						t.Errorf("%s is not tried with %s: %t %v", wheres[i], text, accepts, env.Errors)
					}
				}
			}
		}
	}
	if got, want := len(l.Rest()), 10; got != want {
		t.Errorf("%d queries try each record, want %d", got, want)
	}
	if err := s.Scan([]byte(`{"site":"s2","n":8,"a":{"b":"s3"}}`), &Envelope{}); err != nil {
		t.Fatal(err)
	}
	var try []int
	l.Find(func(i int, accepts bool) {
		if try = append(try, i); accepts != (i == 2 || i == 4) {
			t.Errorf("%s: accepted is %t", wheres[i], accepts)
		}
	})
	slices.Sort(try)
	if want := []int{2, 4, 5, 6, 23}; !slices.Equal(slices.Compact(try), want) {
		t.Errorf("a record of s2 is for %v, want %v", try, want)
	}
}
