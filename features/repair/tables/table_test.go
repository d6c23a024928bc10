package tables

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const hour, now = windows.Hour, 100 * windows.Hour

func outputOf(key string) *graph.Output {
	d := pipeline.Default()
	d.Name, d.Repair = "hourly", windows.Day
	d.Query = "SELECT " + key + ", System.Timestamp() AS t, SUM(v) AS v INTO hourly FROM devices TIMESTAMP BY $time GROUP BY " + key + ", TumblingWindow(hour, 1)"
	return graph.New([]pipeline.Definition{d}, nil).Pipeline(d.Name).Outputs[0]
}

// newTable returns an empty table that has had a row for each device and hour since 1970.
func newTable() *Table {
	t := New(outputOf("deviceId"))
	t.Known, t.Begin = true, 0
	return t
}

func span(first, last windows.Tick) windows.Span { return windows.Between(first*hour, last*hour) }

// at returns the windows of a device, or of all for "", that end from the first to the last hour.
func at(device string, first, last windows.Tick) doubts.Set {
	return doubts.Set{{Device: device, Ends: span(first, last)}}
}

func because(code reasons.Code) reasons.Reason { return reasons.Reason{Code: code} }

// describe returns a line for each entry, such as "a 1-2 outdated query-changed", unless an entry for all devices
// says the same.
func describe(s doubts.Set) (lines []string) {
	for _, e := range s {
		includes := func(all doubts.Entry) bool {
			return all.Device == "" && all.Doubt == e.Doubt && all.Ends.Covers(e.Ends)
		}
		if e.Device != "" && slices.ContainsFunc(s, includes) {
			continue
		}

		line := fmt.Sprintf("%s %d-%d %s %s %s", e.Device, e.Ends.After/hour+1, e.Ends.Last()/hour, e.State, e.Cause.Code, e.Obstacle.Code)
		if e.Accepted {
			line += " accepted"
		}
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	slices.Sort(lines)
	return lines
}

func expect(t *testing.T, s doubts.Set, want ...string) {
	t.Helper()
	if got := describe(s); !slices.Equal(got, want) {
		t.Errorf("the entries are %q, want %q", got, want)
	}
}

func TestAChangeReopensOnlyTheAcceptedWindowsThatItAffects(t *testing.T) {
	table := newTable()
	table.Add(at("", 1, 4), because(reasons.QueryChanged), now)
	table.Reopen(at("a", 2, 2), now)
	expect(t, table.Entries, "1-4 outdated query-changed")

	expect(t, table.Accept(nil, now), "1-4 outdated query-changed accepted")
	expect(t, table.Accept(nil, now))
	expect(t, table.Curable())

	table.Reopen(at("a", 4, 6), now)
	expect(t, table.Entries, "1-4 outdated query-changed accepted", "a 4-4 outdated input-changed")
	expect(t, table.Curable(), "a 4-4 outdated input-changed")
}

func TestAcceptTakesInheritedWindowsButNoLossOfAnOpenWindow(t *testing.T) {
	table := newTable()
	table.Add(at("", 99, 102), because(reasons.Restored), now)
	inherited := doubts.Set{{Device: "a", Ends: span(1, 2), Doubt: doubts.Doubt{State: doubts.Outdated, Cause: because(reasons.QueryChanged), Pipeline: "first"}}}

	table.Accept(inherited, now)
	expect(t, table.Entries, "101-102 incomplete restored", "99-100 incomplete restored accepted", "a 1-2 outdated query-changed accepted")
}

func TestATableWhoseRowsCombineDevicesNamesNoDevice(t *testing.T) {
	table := newTable()
	table.Add(at("a", 1, 2), because(reasons.BeyondRepair), now)
	table.Follow(outputOf("site"))
	table.Add(at("b", 5, 5), because(reasons.BeyondRepair), now)
	expect(t, table.Entries, "1-2 outdated beyond-repair", "5-5 outdated beyond-repair")
}

func TestADoubtExpiresOnlyWithItsRows(t *testing.T) {
	for name, c := range map[string]struct {
		since windows.Tick
		sight Sight
		want  []string
	}{
		"all rows are gone":    {sight: Sight{Keeps: 50 * hour, FirstRow: windows.Never}},
		"some rows are gone":   {sight: Sight{Keeps: 50 * hour, FirstRow: 7 * hour}, want: []string{"7-10 outdated query-changed"}},
		"retention is behind":  {sight: Sight{Keeps: 50 * hour, FirstRow: hour}, want: []string{"1-10 outdated query-changed"}},
		"rows are missing":     {sight: Sight{Keeps: 95 * hour, FirstRow: 20 * hour}, want: []string{"6-10 outdated query-changed"}},
		"nothing expires":      {sight: Sight{FirstRow: windows.Never}, want: []string{"1-10 outdated query-changed"}},
		"the doubt is younger": {since: 60 * hour, sight: Sight{Keeps: 50 * hour, FirstRow: windows.Never}, want: []string{"1-10 outdated query-changed"}},
	} {
		t.Run(name, func(t *testing.T) {
			table := newTable()
			table.Add(at("", 1, 10), because(reasons.QueryChanged), c.since)
			table.SeeRows(c.sight, noStamps(), now)
			expect(t, table.Entries, c.want...)
		})
	}
}

func TestTheFormatPageHasTheBytesOfATable(t *testing.T) {
	table := newTable()
	table.TopicID, table.Noted, table.Types = "6f1c", 7, map[string]SeenType{"meter": {Drivers: []uint32{11}, Stale: 5}}
	table.Covered = windows.SpansOf(span(1, 2))
	table.Add(at("", 1, 1), because(reasons.QueryChanged), 3*hour)
	table.Accept(nil, 3*hour)
	table.add(at("m1", 2, 2), doubts.Doubt{
		State: doubts.Outdated, Cause: because(reasons.ValuesRemoved), Obstacle: reasons.Reason{Code: reasons.EmptiesValue, Subject: "v"},
	}, 3*hour)

	value, err := table.Encode()
	read, undecodable := Decode(value)
	page, unreadable := os.ReadFile("../../../docs/internals/formats/repairs.md")
	if err := errors.Join(err, undecodable, unreadable); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(page, fmt.Appendf(nil, "\n%s\n", value)) {
		t.Errorf("the page lacks %s", value)
	}

	table.Output, table.fresh = nil, nil
	if !reflect.DeepEqual(read, table) || table.Key() != "d/hourly/hourly" {
		t.Errorf("%s has %+v, want %+v", table.Key(), read, table)
	}
	if _, err := Decode([]byte(`{"version":2}`)); err == nil {
		t.Error("a newer version is accepted")
	}
}

func TestAFullTableFitsIntoARecord(t *testing.T) {
	table := newTable()
	longest := reasons.Reason{Code: reasons.DriverChanged, Subject: strings.Repeat("s", maxSubjectBytes), Late: reasons.LateCounted}
	var all doubts.Set
	for i := range windows.Tick(doubts.MaxEntries) {
		all = append(all, at(strings.Repeat("d", 128), 500_000+2*i, 500_000+2*i)...)
	}
	table.add(all, doubts.Doubt{State: doubts.Incomplete, Cause: longest, Obstacle: longest, Accepted: true}, 500_000*hour)

	if value, err := table.Encode(); err != nil || len(table.Entries) != doubts.MaxEntries || len(value) > 1_000_000 {
		t.Errorf("%d entries take %d bytes: %v", len(table.Entries), len(value), err)
	}
}
