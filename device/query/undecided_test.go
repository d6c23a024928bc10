package query

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// leakSensors returns devices whose field leak turns stale after 5 s. It is now 10 s after 1970.
func leakSensors() (rows []*Twin, f Freshness) {
	for _, d := range []struct{ id, reading string }{
		{id: "dry", reading: `[9000,{"leak":false,"floor":1},[],2]`},
		{id: "wet", reading: `[9000,{"leak":true,"floor":1},[],2]`},
		{id: "dead", reading: `[1000,{"leak":false,"floor":1},[],2]`},
		{id: "drowned", reading: `[2000,{"leak":true,"floor":2},[],2]`},
		{id: "broken", reading: `[9000,{"floor":3},["leak"],1]`},
		{id: "meter", reading: `[1000,{"floor":4},[],1]`},
	} {
		row := TwinOf(d.id, &device.Twin{})
		row.Latest, _ = new(latest.Merger).MergeReadings(nil, 1, device.Readings(d.reading+"\n"), 10_000)
		rows = append(rows, row)
	}
	return rows, Freshness{Now: time.UnixMilli(10_000), Conditions: true, Types: []TypeLimits{{&Query{}, latest.Limits{"leak": 5 * time.Second}}}}
}

// answerWithStates runs a query as if each row came from another node, and returns the rows and the undecided devices.
func answerWithStates(t *testing.T, text string, rows []*Twin, f Freshness) (got, undecided string) {
	t.Helper()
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

	all, passes := q.NewGroups(), q.Filter()
	for _, row := range rows {
		if !passes(row) {
			continue
		}
		if !q.Aggregates() {
			got += string(q.Row(nil, row))
			continue
		}

		one := q.NewGroups()
		_ = one.Add(row)
		b, _ := one.AppendBinary(nil)
		if one, err = q.DecodeGroups(b); err != nil || all.Merge(one) != nil {
			t.Fatal(err)
		}
	}
	if q.Aggregates() {
		all.Rows("", false, 10, func(row []byte) { got += string(row) })
	}

	b, _ = json.Marshal(all.Undecided())
	brief := strings.NewReplacer("1970-01-01T00:00:", "", ".0000000Z", "", "Z", "", `"`, "")
	return brief.Replace(got), brief.Replace(string(b))
}

func TestAConditionOverUnfitOrStaleValuesMarksItsResult(t *testing.T) {
	t.Parallel()
	const count, all, none = "SELECT COUNT() AS n FROM devices WHERE ", "{time:01,unfit:1,stale:2}", "{time:null}"
	rows, f := leakSensors()
	for _, c := range []struct{ text, rows, undecided string }{
		{text: count + "latest.leak = true", rows: "{n:2,$present:{n:" + all + "}}", undecided: all},
		{text: count + "NOT (latest.leak = true)", rows: "{n:2,$present:{n:" + all + "}}", undecided: all},
		{text: count + "latest.leak = true AND deviceId IN ['dry', 'wet']", rows: "{n:1}", undecided: none},
		{text: count + "latest.leak = true AND tags.missing = 1", rows: "{n:0}", undecided: none},
		{text: count + "latest.leak = true OR latest.floor > 0", rows: "{n:6}", undecided: none},
		{text: count + "latest.leak = true OR latest.floor > 1", rows: "{n:4,$present:{n:{time:01,stale:1}}}", undecided: "{time:01,stale:1}"},
		{text: count + "IS_DEFINED(latest.leak)", rows: "{n:4}", undecided: none},
		{text: count + "latest.floor = 1", rows: "{n:3}", undecided: none},
		{
			text: "SELECT latest.floor, COUNT() AS n FROM devices WHERE latest.leak = true GROUP BY latest.floor", undecided: all,
			rows: "{floor:1,n:1,$present:{floor:{time:09},n:{time:01,stale:1}}}{floor:2,n:1,$present:{floor:{time:02},n:{time:02,stale:1}}}",
		},
		{
			text: "SELECT COUNT() AS n FROM devices WHERE deviceId IN ['dead', 'dry', 'wet'] GROUP BY latest.leak", undecided: none,
			rows: "{n:2,$present:{n:{time:01,stale:1}}}{n:1}",
		},
		{
			text: "SELECT deviceId FROM devices WHERE latest.leak = true", undecided: none,
			rows: "{deviceId:wet}{deviceId:drowned,$present:{$where:{leak:{time:02,state:stale,staleAfter:5}}}}",
		},
		{
			text: "SELECT latest.leak FROM devices WHERE latest.leak = true AND latest.floor = 2", undecided: none,
			rows: "{leak:true,$present:{leak:{time:02,state:stale,staleAfter:5}}}",
		},
	} {
		if got, undecided := answerWithStates(t, c.text, rows, f); got != c.rows || undecided != c.undecided {
			t.Errorf("%s\ngives %s and %s\nwant  %s and %s", c.text, got, undecided, c.rows, c.undecided)
		}
	}
}

func TestANodeOfAnEarlierReleaseGetsGroupsThatItCanRead(t *testing.T) {
	t.Parallel()
	rows, f := leakSensors()
	f.Conditions = false
	if got, _ := answerWithStates(t, "SELECT COUNT() AS n FROM devices WHERE latest.leak = true", rows, f); got != "{n:2}" {
		t.Error(got)
	}
}
