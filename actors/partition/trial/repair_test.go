package trial

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

func TestATrialWithRepairGivesTheRepairedTable(t *testing.T) {
	event := func(second, v int) string {
		return fmt.Sprintf(`{"d":"a","v":%d,"t":%q}`, v, Start+windows.Tick(second)*windows.Second)
	}
	// The second 1 is a duplicate by its event time, and the third is not.
	input := records(event(1, 1), event(601, 2), event(2, 1), event(15, 1), "["+event(3, 4)+","+event(602, 8)+"]", event(-9000, 16), event(611, 32))
	d := definition(strings.Replace(sums, "BY t", "BY t DEDUPLICATE BY v WITHIN Duration(second, 5)", 1))
	d.Repair = windows.Hour
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": input}, Until: Start + 619*windows.Second})
	if err != nil {
		t.Fatal(err)
	}
	want := `a {"d":"a","total":5,"ends":"2000-01-01T00:00:10.0000000Z"}
a {"d":"a","total":1,"ends":"2000-01-01T00:00:20.0000000Z"}
a {"d":"a","total":10,"ends":"2000-01-01T00:10:10.0000000Z"}
`
	if got := rows(r.Outputs["o"]); got != want || len(r.Late) != 1 || r.Late[0].Record != 5 {
		t.Errorf("got\n%sand the late records %+v, want\n%sand the sixth record", got, r.Late, want)
	}
	if text := strings.Join(r.Remarks, "\n"); !strings.Contains(text, "(3 here)") || !strings.Contains(text, "pipeline repair") {
		t.Errorf("the remarks are %q", text)
	}
}

func TestATrialWithRepairReadsTheNewestVersions(t *testing.T) {
	var input []Record
	for i, l := range []rowid.Label{{End: 1}, {End: 2}, {End: 3}, {End: 1, Repaired: true}, {End: 2, Repaired: true, Withdrawn: true}} {
		l.End, l.Version = Start+l.End*windows.Second, uint64(i)
		input = append(input, Record{
			Arrival: Start + windows.Minute, Payload: fmt.Appendf(nil, `{"d":"a","v":%d}`, 1<<i),
			Headers: []partition.Header{{Key: rowid.Header, Value: l.Append(nil, nil)}},
		})
	}
	d := definition(strings.Replace(sums, "BY t", "BY $time", 1))
	d.Repair = windows.Hour
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": input}, Chains: []Chain{{Source: "s", Until: windows.MaxTick}}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := rows(r.Outputs["o"]), `a {"d":"a","total":12,"ends":"2000-01-01T00:00:10.0000000Z"}`+"\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestALiveTrialWithRepairCountsAWholeLateBatch(t *testing.T) {
	event := func(second, v int) string {
		return fmt.Sprintf(`{"d":"a","v":%d,"t":%q}`, v, Start+windows.Tick(second)*windows.Second)
	}
	input := records(event(1, 1), "["+event(10, 2)+","+event(602, 8)+"]")
	input[0].Arrival, input[1].Arrival = Start+windows.Second, Start+700*windows.Second
	d := definition(sums)
	d.Repair = windows.Hour
	r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"s": input}, Live: true})
	if err != nil {
		t.Fatal(err)
	}
	want := `a {"d":"a","total":3,"ends":"2000-01-01T00:00:10.0000000Z"}
a {"d":"a","total":8,"ends":"2000-01-01T00:10:10.0000000Z"}
`
	if got := rows(r.Outputs["o"]); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
