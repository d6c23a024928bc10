package newest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

func bodyOf(hour int) []byte { return fmt.Appendf(nil, `{"n":1,"e":"1970-01-01T%02d:00:00Z"}`, hour) }

func labeled(key string, hour int, l rowid.Label) Record {
	l.End, l.Group = windows.Tick(hour)*windows.Hour, windows.AppendStringTuple(nil, key)
	r := Record{Key: []byte(key), Body: bodyOf(hour)}
	ReadHeaders(&r, []header{{rowid.Header, l.Append(nil, r.Key)}})
	return r
}

func unlabeled(key string, hour, revision int) Record {
	r := Record{Key: []byte(key), Body: bodyOf(hour)}
	if revision > 0 {
		r.ReadProperties(fmt.Appendf(nil, `{"kind":"update","rev":"%d"}`, revision))
	}
	return r
}

// resolve numbers the records, and scans them backwards. It returns the numbers of those that remain.
func resolve(t *testing.T, records []Record, o Options) (kept []int, x *Index, scans int) {
	t.Helper()
	var all Summary
	for i := range records {
		records[i].Row, records[i].Time = int64(i), windows.Day.Millis()+int64(i)
		all.Add(&records[i])
	}
	x, err := Resolve(func(need *Need, visit func(*Record)) error {
		scans++
		for _, r := range slices.Backward(records) {
			if !r.Labeled || need.Ends.Has(r.Label.End) {
				visit(&r)
			}
		}
		return nil
	}, all, o)
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range records {
		if !r.Outside && !x.Hides(r.Place) {
			kept = append(kept, i)
		}
	}
	return kept, x, scans
}

func TestWhichVersionsCount(t *testing.T) {
	type label = rowid.Label
	row := func(l label) Record { return labeled("a", 1, l) }
	old := func(revision int) Record { return unlabeled("a", 1, revision) }
	timeless, outside := []Record{old(0), old(1)}, old(1)
	timeless[0].Body, timeless[1].Body, outside.Outside = []byte(`{"n":1}`), []byte(`{"n":2}`), true
	routed := old(0)
	routed.ReadProperties([]byte(`{"iothub-message-source":"Telemetry","kind":"update","rev":"1"}`))
	const twice = "more than once"
	for name, c := range map[string]struct {
		records []Record
		kept    []int
		warning string
	}{
		"greater version":         {[]Record{row(label{Version: 2}), row(label{Version: 1})}, []int{0}, ""},
		"later record":            {[]Record{row(label{}), row(label{})}, []int{1}, ""},
		"other identities":        {[]Record{row(label{}), row(label{Branch: 1}), labeled("c", 1, label{Writer: 1}), labeled("b", 1, label{})}, []int{0, 1, 2, 3}, ""},
		"two writers":             {[]Record{row(label{}), row(label{Writer: 1})}, []int{0, 1}, "for 1 row of t, another pipeline"},
		"two writers and windows": {[]Record{row(label{}), row(label{Writer: 1, Start: windows.Minute, Shape: 1})}, []int{0, 1}, twice},
		"successive writers":      {[]Record{row(label{}), row(label{Writer: 1, Withdrawn: true}), labeled("a", 2, label{Writer: 1})}, []int{0, 2}, ""},
		"complete row":            {[]Record{row(label{}), row(label{Version: 1, Incomplete: true})}, []int{0}, ""},
		"only an incomplete row":  {[]Record{row(label{Incomplete: true})}, []int{0}, "1 row of t that the pipeline has marked as incomplete"},
		"withdrawn":               {[]Record{row(label{}), row(label{Version: 1, Withdrawn: true})}, nil, ""},
		"back again":              {[]Record{row(label{Withdrawn: true}), row(label{Version: 1})}, []int{1}, ""},
		"partial rows":            {[]Record{row(label{Part: 1}), row(label{Part: 2})}, []int{0, 1}, ""},
		"repaired partial rows":   {[]Record{row(label{Part: 1}), row(label{Part: 2}), row(label{Version: 1})}, []int{2}, ""},
		"revised loose row":       {[]Record{row(label{Loose: true}), row(label{Loose: true, Version: 1, Revision: 1})}, []int{0, 1}, twice},
		"old revisions":           {[]Record{old(0), unlabeled("a", 2, 0), unlabeled("b", 1, 0), old(1), old(2)}, []int{1, 2, 4}, "leaves out 2 rows"},
		"old rows that are alike": {[]Record{old(0), old(0), old(1)}, []int{0, 1, 2}, twice},
		"old rows without a time": {timeless, []int{0, 1}, twice},
		"properties of a device":  {[]Record{old(0), routed}, []int{0, 1}, ""},
		"old revision outside":    {[]Record{old(0), outside}, nil, "choose a longer range"},
		"across the upgrade":      {[]Record{old(0), old(1), row(label{Version: 2, Revision: 2}), row(label{Version: 3, Revision: 3})}, []int{3}, "--all-versions"},
		"new run over an old row": {[]Record{old(0), row(label{Version: 9}), row(label{Version: 10, Revision: 1})}, []int{0, 2}, twice},
	} {
		kept, x, _ := resolve(t, c.records, Options{})
		warnings := x.Warnings("t")
		if !slices.Equal(kept, c.kept) || (c.warning == "") != (warnings == nil) || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%s: kept %v with the warnings %v, want %v and %q", name, kept, warnings, c.kept, c.warning)
		}
	}
	if kept, _, _ := resolve(t, []Record{row(label{}), row(label{Withdrawn: true})}, Options{Withdrawn: true}); !slices.Equal(kept, []int{1}) {
		t.Errorf("with the withdrawn rows, kept %v", kept)
	}
}

func TestMoreRecordsThanFitIntoMemory(t *testing.T) {
	for name, c := range map[string]struct{ keys, hours, mostScans int }{
		"few versions": {40_000, 20, 2}, "many versions": {100, 20, 12}, "one row": {1, 1, 2},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		var records []Record
		newest := map[[2]int]int{}
		for i := range 6000 {
			key, hour, version := random.IntN(c.keys), random.IntN(c.hours), random.Uint64N(5)
			records = append(records, labeled(fmt.Sprint(key), hour, rowid.Label{Version: version}))
			if earlier, found := newest[[2]int{key, hour}]; !found || version >= records[earlier].Label.Version {
				newest[[2]int{key, hour}] = i
			}
		}
		kept, x, scans := resolve(t, records, Options{MaxMemory: 64 << 10})
		if !slices.Equal(kept, slices.Sorted(maps.Values(newest))) || int(x.Hidden) != len(records)-len(newest) || scans > c.mostScans {
			t.Errorf("%s: %d scans kept %d records and hid %d, want %d rows", name, scans, len(kept), x.Hidden, len(newest))
		}
	}
}

// newestByPairs is the model of [rowid.Newest]. It returns the rows that count after a later record.
func newestByPairs(rows []int, later int, rankOf func(int) rowid.Rank) []int {
	rank := rankOf(later)
	for _, row := range rows {
		if earlier := rankOf(row); !rank.Replaces(earlier) && !rank.Beside(earlier) {
			return rows
		}
	}

	rows = slices.DeleteFunc(rows, func(row int) bool { return rank.Replaces(rankOf(row)) })
	return append(rows, later)
}

func TestPartialRowsCountAsInPackageRowid(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var records []Record
		var want []int
		for i := range 1 + random.IntN(10) {
			l := rowid.Label{Revision: random.Uint32N(3), Part: random.Uint32N(4), Incomplete: random.IntN(3) == 0}
			l.Version = random.Uint64N(2) + uint64(l.Revision)
			records = append(records, labeled("a", 1, l))
			want = newestByPairs(want, i, func(i int) rowid.Rank { return records[i].Label.Rank() })
		}
		if kept, _, _ := resolve(t, records, Options{}); !slices.Equal(kept, want) {
			t.Fatalf("kept %v of %+v, want %v", kept, records, want)
		}
	}
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"kind":"update","rev":"1"}`), bodyOf(1))
	f.Add([]byte(`{"gemello-row":"1`), []byte(`{"e":"`))
	f.Fuzz(func(t *testing.T, properties, body []byte) {
		first, second := Record{Key: []byte("a"), Body: body}, Record{Key: []byte("b"), Body: body}
		second.ReadProperties(properties)
		if kept, _, _ := resolve(t, []Record{first, second}, Options{Withdrawn: true}); len(kept) != 2 {
			t.Errorf("kept only %v of two records with different keys", kept)
		}
	})
}
