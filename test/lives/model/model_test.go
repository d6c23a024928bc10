package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func hour(n float64) time.Time {
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(n * float64(time.Hour)))
}

// newHub has the meters a and b in the north, and all pipelines from hour 0 on.
func newHub(repair time.Duration) *Hub {
	h := New(7*Day, 30*Day)
	h.CreateDevice("a", "north", hour(0))
	h.CreateDevice("b", "north", hour(0))
	h.SetType(&Type{Field: "energy", Member: OldMember, Gain: 1}, hour(0))

	for name, window := range map[string]time.Duration{Hourly: time.Hour, Daily: Day, Sites: Day, Used: Day} {
		h.Apply(Pipeline{Name: name, Window: window, Field: "energy", Factor: 1, Repair: repair}, hour(0))
	}
	return h
}

// send delivers a reading whose energy and counter are the same number.
func send(h *Hub, device string, measured, delivered float64, value int) {
	m := Message{ID: fmt.Sprint(device, measured), Device: device, Measured: hour(measured), Member: OldMember, Energy: value, Counter: value}
	h.Deliver(Reading{Message: m, Delivered: hour(delivered), Raw: true})
}

// text writes a table with the hour at which each window ends.
func text(rows map[Key]Totals) string {
	var lines []string
	for key := range maps.Keys(rows) {
		lines = append(lines, fmt.Sprintf("%s@%g %s", key.Group, key.Window.To.Sub(hour(0)).Hours(), rows[key]))
	}
	slices.Sort(lines)
	return strings.Join(lines, ", ")
}

func TestRowsAreThoseOfPunctualDeliveryWithThePresentDefinitions(t *testing.T) {
	h := newHub(14 * Day)
	send(h, "a", 1, 1, 100) // on the edge, so in the first hour
	h.MoveDevice("a", "south", hour(2))
	send(h, "a", 25.5, 25.5, 4) // the counter has restarted
	send(h, "a", 25.5, 25.6, 4) // a repeat
	send(h, "a", 1.5, 26, 130)  // late, and from before the move
	send(h, "b", 1.5, 26, 7)
	h.SetType(&Type{Field: "energy", Member: OldMember, Gain: 2}, hour(27))

	for name, want := range map[string]string{
		Hourly: "a@1 n=1 v=200, a@2 n=1 v=260, a@26 n=2 v=16, b@2 n=1 v=14",
		Daily:  "a@24 n=2 v=460, a@48 n=2 v=16, b@24 n=1 v=14",
		Sites:  "north@24 n=3 v=474, south@48 n=2 v=16",
		Used:   "a@24 n=2 v=30, a@48 n=1 v=4, b@24 n=1 v=0",
	} {
		if got := text(h.Rows(name)); got != want {
			t.Errorf("%s has %s, want %s", name, got, want)
		}
	}

	h.SetType(&Type{Field: "kwh", Member: OldMember, Gain: 1}, hour(28))
	if got, want := text(h.Rows(Sites)), "north@24 n=3 v=NULL, south@48 n=2 v=NULL"; got != want {
		t.Errorf("after a rename, sites has %s, want %s", got, want)
	}
}

func TestWithoutRepairOnlyUntouchedWindowsAreJudged(t *testing.T) {
	h := newHub(0)
	isJudged := func(name string, end float64) bool {
		return h.PastOf(name, Key{"a", WindowOf(hour(end), h.Pipelines[name].Window)}).IsJudged(hour(100), hour(100))
	}
	expect := func(when string, hourly, daily bool) {
		t.Helper()
		if isJudged(Hourly, 2) != hourly || isJudged(Daily, 24) != daily {
			t.Errorf("%s: hourly is judged %t, and daily %t", when, isJudged(Hourly, 2), isJudged(Daily, 24))
		}
	}
	expect("at first", true, true)

	send(h, "b", 1.5, 30.5, 1)
	expect("after a late reading", false, false)
	if !isJudged(Hourly, 3) || isJudged(Hourly, 31) || isJudged(Hourly, 0) || isJudged(Hourly, 101) {
		t.Error("only closed windows since the start are judged, and not the window in which the reading has arrived")
	}

	h.Repair(Daily, Span{hour(0), hour(40)}, false, hour(40))
	h.Repair(Hourly, Span{hour(0), hour(41)}, false, hour(41))
	expect("after repairs in the wrong order", true, false)

	h.Repair(Daily, Span{hour(0), hour(42)}, false, hour(42))
	expect("after the reader's repair", true, true)
}

func TestWithoutRepairARequestMustComeBeforeTheInputExpires(t *testing.T) {
	for early, want := range map[float64]bool{2: true, -2: false} {
		h := newHub(0)
		send(h, "a", 1.5, 30.5, 1)

		at := hour(h.Retention.Hours() - early) // when the first row of hourly expires
		h.Repair(Hourly, Span{hour(0), hour(41)}, false, hour(41))
		h.Repair(Daily, Span{hour(0), at}, false, at)

		if got := h.PastOf(Daily, Key{"a", WindowOf(hour(24), Day)}).IsJudged(at, at); got != want {
			t.Errorf("after a request %g hours before the expiry, the day is judged: %t", early, got)
		}
	}
}

func TestAPunctualReadingSeesTheTwinOfItsArrival(t *testing.T) {
	const second = 1.0 / 3600

	h := newHub(14 * Day)
	h.MoveDevice("a", "south", hour(1+second))
	send(h, "a", 1, 1+9*second, 5)
	send(h, "a", 1, 1+11*second, 7)

	if got, want := text(h.Rows(Sites)), "north@24 n=1 v=7, south@24 n=1 v=5"; got != want {
		t.Errorf("sites has %s, want %s", got, want)
	}
}

func TestOnlyARowWithErasedReadingsMayStay(t *testing.T) {
	h := newHub(14 * Day)
	send(h, "a", 1, 1, 5)
	send(h, "b", 1, 1, 7)
	send(h, "b", 25, 25, 9)
	h.Erase("a", hour(26))
	send(h, "b", 2, 27, 1)

	first, second := h.PastOf(Sites, Key{"north", WindowOf(hour(1), Day)}), h.PastOf(Sites, Key{"north", WindowOf(hour(25), Day)})
	if !first.MayStay(Totals{2, Of(12)}) || first.MayStay(Totals{1, Of(7)}) || second.MayStay(Totals{1, Of(9)}) {
		t.Error("only the first day may keep its totals from before the erasure")
	}
}

func TestARowWithErasedReadingsMayFollowOnlyTheRowsThatItsWriterMayHave(t *testing.T) {
	h := newHub(14 * Day)
	send(h, "a", 1, 1, 5)
	send(h, "a", 2, 2, 7)
	h.Erase("a", hour(3))
	send(h, "a", 4, 4, 9)

	hourly := func(n float64) Key { return Key{"a", WindowOf(hour(n), h.Pipelines[Hourly].Window)} }
	day := h.PastOf(Daily, Key{"a", WindowOf(hour(1), Day)})
	kept, later := []Totals{{1, Of(5)}}, []Totals{{1, Of(9)}}
	for name, c := range map[string]struct {
		row     Totals
		written map[Key][]Totals
		want    bool
	}{
		"the total of its writer's rows": {Totals{2, Of(14)}, map[Key][]Totals{hourly(1): kept, hourly(4): later}, true},
		"another total":                  {Totals{2, Of(16)}, map[Key][]Totals{hourly(1): kept, hourly(4): later}, false},
		"the writer lacks a row":         {Totals{1, Of(5)}, map[Key][]Totals{hourly(1): kept}, false},
		"the writer has a wrong row":     {Totals{2, Of(14)}, map[Key][]Totals{hourly(2): kept, hourly(4): later}, false},
	} {
		if got := day.MayFollow(c.row, c.written); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestARestoreUndoesTheOwnersChangesButNotTheMeasurements(t *testing.T) {
	h := newHub(14 * Day)
	backup := h.Clone()
	h.SetType(&Type{Field: "energy", Member: OldMember, Gain: 9}, hour(2))
	send(h, "a", 3, 3, 5)
	send(h, "a", 0.5, 4, 1)

	h = h.Restored(backup, hour(1), Span{hour(1), hour(5)})
	if got, want := text(h.Rows(Hourly)), "a@3 n=1 v=5"; got != want || h.Readings[0].Exists() {
		t.Errorf("hourly has %s, want %s from a lost reading", got, want)
	}
}

func TestCountersSkipGlitches(t *testing.T) {
	for want, readings := range map[int][]int{
		43: {30, 31, 0, 32, 72, 73}, 3: {500, 501, 420, 502, 503}, 4: {100, 101, 90000, 104}, 5: {500, 501, 2, 4}, 20: {731, 741, 700, 710},
		2: {500, 0, 0, 502}, 6: {500, 2, 9999, 6},
	} {
		var s stretch
		for i, n := range readings {
			s = append(s, counterValue{hour(float64(i)), n})
		}
		if got := s.total(); got != want {
			t.Errorf("%v: got %d, want %d", readings, got, want)
		}
	}
}
