package query

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

func TestRowsAndGroupsSayWhichValuesAreUnfitOrStale(t *testing.T) {
	t.Parallel()
	var rows []*Twin
	for _, d := range [][2]string{
		{"fine", `[9000,{"$unfit":"forged","t":1},[],2]`}, {"old", `[1000,{"t":2},[],1]`}, {"exempt", `[2000,{"t":3},[],1]`},
		{"broken", `[3000,{"t":6},[],1]` + "\n" + `[4000,{},["t"]]`}, {"dead", `[5000,{},["t"]]`},
	} {
		row := TwinOf(d[0], &device.Twin{})
		row.Latest, _ = new(latest.Merger).MergeReadings(nil, 1, device.Readings(d[1]+"\n"), 10_000)
		rows = append(rows, row)
	}
	exempt, _ := ParseCondition("deviceId = 'exempt'")
	f := Freshness{Now: time.UnixMilli(10_000), Types: []TypeLimits{{exempt, nil}, {&Query{}, latest.Limits{"t": 5 * time.Second}}}}
	for text, want := range map[string][]string{
		"SELECT latest.T AS v FROM devices": {
			`{"v":1,"$present":{"v":{"time":"09","staleAfter":5}}}`,
			`{"v":2,"$present":{"v":{"time":"01","state":"stale","staleAfter":5}}}`,
			`{"v":3,"$present":{"v":{"time":"02"}}}`,
			`{"v":6,"$present":{"v":{"time":"03","state":"unfit","unfitSince":"04","staleAfter":5}}}`,
			`{"$present":{"v":{"time":null,"state":"unfit","unfitSince":"05","staleAfter":5}}}`,
		},
		"SELECT latest FROM devices WHERE deviceId IN ['exempt', 'old']": {
			`{"latest":{"t":2},"$present":{"latest":{"t":{"time":"01","state":"stale","staleAfter":5}}}}`, `{"latest":{"t":3}}`,
		},
		"SELECT deviceId, latest.$unfit.T FROM devices WHERE IS_DEFINED(latest.$unfit)": {`{"deviceId":"broken","T":"04"}`, `{"deviceId":"dead","T":"05"}`},
		"SELECT AVG(latest.t) AS a, COUNT() AS n FROM devices":                          {`{"a":3,"n":5,"$present":{"a":{"time":"01","unfit":2,"stale":1}}}`},
	} {
		sent, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		sent.Freshness = func() Freshness { return f }
		b, _ := sent.MarshalBinary()
		q := new(Query)
		if err := q.UnmarshalBinary(b); err != nil {
			t.Fatal(err)
		}
		var got []string
		add := func(row []byte) {
			if rest, _ := CutPresent(row); strings.Contains(string(rest), PresentName) {
				t.Errorf("%s is cut to %s", row, rest)
			}
			got = append(got, strings.NewReplacer("1970-01-01T00:00:", "", ".0000000Z", "", "Z", "").Replace(string(row)))
		}
		all := q.NewGroups()
		for _, row := range rows {
			if q.Aggregates() { // as if each row came from another node
				one := q.NewGroups()
				_ = one.Add(row)
				b, _ := one.AppendBinary(nil)
				if one, err = q.DecodeGroups(b); err != nil || all.Merge(one) != nil {
					t.Fatal(err)
				}
			} else if q.Match(row) {
				add(q.Row(nil, row))
			}
		}
		if q.Aggregates() {
			all.Rows("", false, 10, add)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s gives\n%s", text, strings.Join(got, "\n"))
		}
	}
}

func TestCutPresentTakesOnlyTheLastMemberOfTheRow(t *testing.T) {
	for _, c := range []struct{ row, rest, states string }{
		{row: `{"a":1,"$present":{"a":2}}`, rest: `{"a":1}`, states: `{"a":2}`},
		{row: `{"$present":{}}`, rest: `{}`, states: `{}`},
		{row: `{"a":1,"$present":{"$present":2}}`, rest: `{"a":1}`, states: `{"$present":2}`},
		{row: `{"a":1}`, rest: `{"a":1}`},
		{row: `{"a":{"$present":1}}`, rest: `{"a":{"$present":1}}`},
		{row: `{"$present":1,"a":2}`, rest: `{"$present":1,"a":2}`},
		{row: `{"a\"$present":1}`, rest: `{"a\"$present":1}`},
	} {
		if rest, states := CutPresent([]byte(c.row)); string(rest) != c.rest || string(states) != c.states {
			t.Errorf("%s: got %s and %s, want %s and %s", c.row, rest, states, c.rest, c.states)
		}
	}
}
