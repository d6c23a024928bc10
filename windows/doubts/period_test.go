package doubts_test

import (
	"reflect"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// periodsOfMinutes returns the periods of a table of minutes. The devices are in doubt for the window that ends
// at the minute of their index.
func periodsOfMinutes(concealed bool, devices []string) []doubts.Period {
	doubt := doubts.Doubt{State: doubts.Outdated, Cause: reasons.Reason{Code: reasons.DriverChanged, Subject: "meter"}, Pipeline: "p"}
	writer := doubts.Writer{Pipeline: "p", Layout: doubts.Layout{Length: windows.Minute}}
	for minute, device := range devices {
		if device != "" {
			writer.Entries = append(writer.Entries, doubts.Entry{Device: device, Ends: windows.Instant(windows.Tick(minute) * windows.Minute), Doubt: doubt})
		}
	}

	table := doubts.Table{Topic: "t", Writers: []doubts.Writer{writer}, Now: windows.Day, Concealed: concealed}
	return table.Periods(table.Reported(doubts.Selection{Ends: windows.AllTime()}))
}

func TestPeriodsCoverWholeWindows(t *testing.T) {
	const named, public = "the type meter has changed", "the type has changed"
	for name, c := range map[string]struct {
		concealed bool
		devices   []string
		want      []doubts.Period
	}{
		"no doubts": {},
		"neighbors are joined": {devices: []string{2: "b", 3: "a", 5: "a"}, want: []doubts.Period{
			{From: 60_000, To: 180_000, State: doubts.Outdated, Reason: named, Devices: []string{"a", "b"}},
			{From: 240_000, To: 300_000, State: doubts.Outdated, Reason: named, Devices: []string{"a"}},
		}},
		"many devices": {devices: []string{1: "a", "b", "c", "d"}, want: []doubts.Period{{To: 240_000, State: doubts.Outdated, Reason: named}}},
		"concealed":    {concealed: true, devices: []string{1: "a"}, want: []doubts.Period{{To: 60_000, State: doubts.Outdated, Reason: public}}},
	} {
		if got := periodsOfMinutes(c.concealed, c.devices); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestTooManyPeriodsGetCoarser(t *testing.T) {
	devices := make([]string, 1001)
	for minute := 2; minute <= 600; minute += 2 {
		devices[minute] = "a"
	}
	devices[1000] = "a"

	got := periodsOfMinutes(false, devices)
	if len(got) != 2 || got[0].From != 60_000 || got[0].To != 600*60_000 || got[1].From != 999*60_000 {
		t.Errorf("got %+v, want one period for the close windows, and one for the last", got)
	}
}
