package pipelines

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

func TestRemarksExplainWhatWasNotUsedAsItWasSent(t *testing.T) {
	const now = 20_000 * windows.Day
	const sums = "SELECT SUM(v) AS v INTO o FROM devices TIMESTAMP BY t %s GROUP BY deviceId, TumblingWindow(hour, 1)"
	readings := func(offset windows.Tick, members string) string {
		return strings.Repeat(fmt.Sprintf(`{"t":"%s",%s}`+"\n", now+offset, members), 2)
	}
	for name, c := range map[string]struct {
		payload, want string
		only          string // the pipeline with the remark; "": all
	}{
		"in time":    {payload: readings(0, `"v":"1"`), want: `^$`},
		"upload":     {payload: readings(-windows.Hour, `"v":1`), want: `^200 records arrived late, up to 1h0m0s .* from "meter" .*adjusted.*delay.*$`},
		"early":      {payload: readings(windows.Hour, `"v":1`), want: `^200 records arrived early.*late topic.*$`},
		"header":     {payload: "\x00\x00\x00\x00\x07{}", want: `^100 records could not be read.*Schema Registry.*$`},
		"no time":    {payload: `{"t":"soon"}`, want: `^100 records had no valid event time.*"soon".*$`},
		"text":       {payload: readings(0, `"v":"off"`), want: `^200 values that are not numbers.*SUM\(v\); the value was "off".*$`},
		"condition":  {payload: readings(0, `"v":1,"ok":"yes"`), want: `^200 values had the wrong type.*"yes".*$`, only: "b"},
		"no array":   {payload: readings(0, `"v":1,"list":5`), want: `^200 values had the wrong type.*list.*$`, only: "c"},
		"disordered": {payload: readings(0, `"v":1`) + readings(-windows.Second, `"v":1`), want: `^200 records arrived out of order, up to 1s .*$`},
	} {
		core := New(Options{FromDevices: true, Partitions: 1, SinglePartition: true}, 0)
		var defs []Definition
		for i, query := range []string{
			fmt.Sprintf(sums, "WHERE ok IS NULL"), fmt.Sprintf(sums, "WHERE ok OR v IS NOT NULL"), // they share an environment
			fmt.Sprintf(sums, "") + "; SELECT e.ArrayValue INTO p FROM devices TIMESTAMP BY t CROSS APPLY GetArrayElements(list) AS e",
			fmt.Sprintf(sums, "OVER deviceId"),
		} {
			defs = append(defs, Definition{Name: "abcd"[i : i+1], Query: query, Late: DefaultLate, Early: DefaultEarly})
		}
		if _, err := core.Switch(defs, 1, nil); err != nil {
			t.Fatal(err)
		}
		for i := range int64(200) {
			core.Suppress(i < 100) // a replay counts nothing
			if err := core.Apply(&partition.Record{Offset: i, Arrival: now, Key: []byte("meter"), Value: []byte(c.payload)}); err != nil {
				t.Fatal(err)
			}
			if i == 150 {
				if err := core.part(); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, d := range defs {
			want := c.want
			if c.only != "" && c.only != d.Name {
				want = `^$`
			}
			if got := strings.Join(core.Remarks(now)[d.Name].Lines(""), "\n"); !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("%s, pipeline %s: %q", name, d.Name, got)
			}
		}
		if got := core.Remarks(now + 12*windows.Minute); len(got) > 0 {
			t.Errorf("%s, later: %+v", name, got)
		}
	}
}

func TestAdviceNamesOnlySettingsThatTheQueryAccepts(t *testing.T) {
	const sums = "SELECT SUM(v) AS v INTO o FROM devices TIMESTAMP BY t GROUP BY deviceId, "
	for query, want := range map[string]remark.Remedies{
		sums + "TumblingWindow(hour, 1)":                        {Repair: true, Grace: true},
		sums + "TumblingWindow(hour, 1) HOLD Duration(hour, 1)": {Repair: true},
		sums + "SlidingWindow(hour, 1)":                         {Query: true},
		overDevices:                                             {},
	} {
		d := actorDefinition(query, "function onMessage() {}")[1]
		queries, err := Compile(&d, false)
		want.Devices = true
		if got := RemediesOf(&d, queries, nil); err != nil || got != want {
			t.Errorf("%s: %+v, %v", query, got, err)
		}
	}
}
