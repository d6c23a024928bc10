package nexmark

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
)

func TestQueriesCompileWithTheColumnsOfThePeer(t *testing.T) {
	for _, query := range Queries {
		d, err := definition(query, "in", "out")
		if err != nil {
			t.Fatal(err)
		}
		plans, err := sql.Compile(d["query"].(string), sql.Options{
			PartitionKey: sql.NoKey, Inputs: map[string]string{"input": "in"}, References: []string{"side"}, Functions: map[string]string{"countChar": countChar},
		})
		if err != nil {
			t.Errorf("query %d: %v", query, err)
			continue
		}
		peer, err := os.ReadFile(fmt.Sprintf("../peers/flink/nexmark/q%d.sql", query))
		if err != nil {
			t.Fatal(err)
		}
		header, _, _ := strings.Cut(string(peer), "\n")
		var want []string
		for _, m := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(header, -1) {
			want = append(want, m[1])
		}
		if q := plans[0]; !slices.Equal(q.Columns, want) || q.KeepsState() != keepsState(query) {
			t.Errorf("query %d has the columns %v, want %v; it keeps state: %t", query, q.Columns, want, q.KeepsState())
		}
	}
}

func TestEventsHaveTheProportionsOfNEXMark(t *testing.T) {
	g, kinds := newGenerator(), [3]int{}
	for n := range int64(1000) {
		var e struct{ Kind int }
		if text := g.appendEvent(nil, n); json.Unmarshal(text, &e) != nil {
			t.Fatalf("event %d is not JSON: %s", n, text)
		}
		kinds[e.Kind]++
	}
	if kinds != [3]int{20, 60, 920} {
		t.Errorf("%v persons, auctions and bids", kinds)
	}
}

func TestRowsAreComparedByValue(t *testing.T) {
	canonical := func(row string) string {
		b, err := appendCanonical(nil, []byte(row))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	ours := canonical(`{"mean":12000000,"url":"https://a/e.htm","windowEnd":"2026-01-05T09:00:10.5000000Z"}`)
	if peer := canonical(`{"mean":1.2E7,"url":"https://a/e.htm","windowEnd":"2026-01-05T09:00:10.5"}`); peer != ours {
		t.Errorf("%s and %s differ", ours, peer)
	}
	if other := canonical(`{"mean":1.2E7,"url":"https://a/e.htm","windowEnd":"2026-01-05T09:00:10.501"}`); other == ours {
		t.Error("rows with different times are equal")
	}
}
