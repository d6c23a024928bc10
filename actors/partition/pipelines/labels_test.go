package pipelines

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// labelsOf returns the labels of the rows that a query makes of payloads, which arrive a second apart.
func labelsOf(t *testing.T, o Options, query string, payloads ...string) (all []rowid.Label) {
	t.Helper()
	r := newRig(t, o, 0)
	r.plans([]Definition{{Name: "p", Key: "k", Early: DefaultEarly, Query: query}}, nil)
	for i, payload := range append(payloads, `{}`) {
		record := partition.Record{Offset: int64(i), Arrival: partitiontest.Base + windows.Tick(i+1)*windows.Second, ByLog: true, Value: []byte(payload)}
		if i == len(payloads) { // closes the windows
			record.Arrival += windows.Hour
		}
		if err := r.core.Apply(&record); err != nil {
			t.Fatal(err)
		}
	}
	e := r.core.effects
	for i := range e.Len() {
		record := partition.Record{Headers: slices.Collect(e.Headers(i))}
		if label, err := rowid.Parse(record.Header(rowid.Header), e.Output(i).Key); err == nil {
			all = append(all, label)
		}
	}
	return all
}

func TestEachRowOfAWindowHasItsOwnIdentity(t *testing.T) {
	const counts = "SELECT k, COUNT(*) AS n, Collect() AS items FROM s GROUP BY k, "
	const minutes = counts + "TumblingWindow(minute, 1)"
	const step = "WITH m AS (" + minutes + ") "
	for _, c := range []struct {
		query             string
		identities, loose int
	}{
		{"SELECT k FROM s", 0, 0},
		{minutes, 4, 0},
		{minutes + " UNION " + minutes, 8, 0},
		{minutes + " HOLD Duration(second, 1)", 4, 0},
		{counts + "Windows(TumblingWindow(minute, 1), HoppingWindow(minute, 2, 1))", 12, 0},
		{counts + "SlidingWindow(minute, 1)", 6, 0},
		{counts + "SessionWindow(second, 10, 600)", 4, 0},
		{counts + "System.Timestamp()", 5, 0},
		{step + "SELECT SUM(n) AS n FROM m GROUP BY TumblingWindow(minute, 5)", 1, 0},
		{step + "SELECT k, LAG(n) OVER (PARTITION BY k LIMIT DURATION(minute, 5)) AS earlier FROM m", 4, 0},
		{step + "SELECT k, i.ArrayIndex FROM m CROSS APPLY GetArrayElements(m.items) AS i", 0, 5},
	} {
		all := labelsOf(t, Options{Source: "s", SinglePartition: true}, c.query, `{"k":null}`, `{"k":""}`, `{"k":"1"}`, `{"k":1}`, `{"k":1.0}`)
		identities, loose := map[string]bool{}, 0
		for _, l := range all {
			if l.Loose {
				loose++
			} else {
				identities[string(l.AppendIdentity(nil))] = true
			}
		}
		if len(identities) != c.identities || loose != c.loose || len(all) != c.identities+c.loose {
			t.Errorf("%s: %d labels, with %d identities and %d loose rows", c.query, len(all), len(identities), loose)
		}
	}
}

func TestLabelsFollowTheStampAndThePartition(t *testing.T) {
	const query = "SELECT k, COUNT(*) + 1 AS n, System.Timestamp() AS e FROM s GROUP BY k, TumblingWindow(second, 1)"
	second := func(n windows.Tick) windows.Tick { return partitiontest.Base + n*windows.Second }
	o := Options{Source: "s", Stamp: func(Run, int) rowid.Stamp {
		return rowid.Stamp{Version: 700, Missed: new(second(2)), Rewrites: windows.Span{Until: second(1)}}
	}}
	payloads := []string{`{"k":"a"}`, `{"k":"a"}`, `{"k":"a"}`, fmt.Sprintf(`{"k":%q}`, strings.Repeat("x", rowid.MaxGroup))}
	all := labelsOf(t, o, query, payloads...)
	if len(all) != 4 || !all[3].Loose {
		t.Fatalf("got %d labels, want four of which the last is loose", len(all))
	}
	for i := range windows.Tick(3) {
		want := rowid.Label{
			Writer: rowid.Hash("p"), Start: second(i), End: second(i + 1), Group: windows.AppendStringTuple(nil, "a"),
			Version: 700, Part: 1, Shape: all[0].Shape, Plain: "5", Incomplete: i < 2, Rewritten: i < 1,
		}
		if !reflect.DeepEqual(all[i], want) {
			t.Errorf("got %+v, want %+v", all[i], want)
		}
	}
	o.Partition = 1
	if other := labelsOf(t, o, query, payloads...); other[2].Replaces(&all[2]) || all[2].Replaces(&other[2]) {
		t.Error("the partial rows of two partitions replace each other")
	}
}

func TestAllPlansOfAQueryGiveTheSameLabels(t *testing.T) {
	const query = `WITH m AS (SELECT d.site, 'x' AS tag, SUM(v) AS total, System.Timestamp() AS e FROM devices d TIMESTAMP BY t
		DEDUPLICATE BY id WITHIN Duration(minute, 1) GROUP BY d.site, TumblingWindow(hour, 1)) SELECT site, total * 2 AS twice, tag, e FROM m`
	want := rowid.Label{Writer: rowid.Hash("p"), Shape: 524435383, Plain: "d"}
	for _, o := range []sql.Options{{}, {SinglePartition: true}, {Finite: true}} {
		queries, err := sql.Compile(query, o)
		if err != nil {
			t.Fatal(err)
		}
		if got := sql.NewLabeler("p", queries, 0).Common(); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
