package remark

import (
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
)

func TestEachCauseIsOneShortProblemUntilItsEventsStop(t *testing.T) {
	const now = 100 * windows.Day
	var week Week
	var fresh Tally
	for kind := range wordings {
		fresh.Add(&Event{Kind: kind, Count: 1000})
	}
	week.Advance(fresh, now)

	problems := week.Sum().Problems("p", ThisWeek, now, Remedies{})
	if want := len(causes); len(problems) != want {
		t.Fatalf("there are %d problems, want %d", len(problems), want)
	}
	for _, p := range problems {
		if utf8.RuneCountInString(p.Message) > 100 || p.Action == "" || p.Subject != "pipeline p" || p.Events != 1000*int64(len(p.Details)) {
			t.Errorf("the problem is %+v", p)
		}
	}

	if later := week.Sum().Problems("p", ThisWeek, now+2*windows.Day, Remedies{}); later != nil {
		t.Errorf("two days later, the problems are %+v", later)
	}
}

func TestWhatARepairCountsOrTheQueryAsksForIsNoProblem(t *testing.T) {
	var tally Tally
	for _, kind := range []Kind{LeftToRepair, PastRepair, Gap, Implausible} {
		tally.Add(&Event{Kind: kind})
	}

	if got := tally.Problems("p", "", 0, Remedies{Repairing: true}); got != nil {
		t.Errorf("the problems are %+v", got)
	}
}

func TestTheTimesOfACountBeginWithItsOldestRecord(t *testing.T) {
	var fresh Tally
	fresh.Add(&Event{Kind: Late, Value: windows.DatetimeOf(5 * windows.Day), Arrival: 9 * windows.Day})
	fresh.Add(&Event{Kind: Late, Value: windows.DatetimeOf(7 * windows.Day), Arrival: 9 * windows.Day})
	var week Week
	week.Advance(fresh, 9*windows.Day)

	if got, want := week.Sum().Counts[0].Times(), windows.Between(5*windows.Day, 9*windows.Day); got != want {
		t.Errorf("the times are %v, want %v", got, want)
	}
}

func TestAStepThatNoRepairWillCountIsAProblem(t *testing.T) {
	var tally Tally
	tally.Add(&Event{Kind: Gap, Span: windows.Day})

	if got := tally.Problems("p", "", 0, Remedies{}); len(got) != 1 || got[0].Code != "counterGaps" {
		t.Errorf("the problems are %+v", got)
	}
}

func TestSpikesAreCorrectedOnceEachHasAVoid(t *testing.T) {
	const day = windows.Day
	spikes := Count{Kind: Spike, N: 2, Oldest: 5 * day, Last: 7 * day, Senders: []Sender{{Name: "m", N: 2}}}
	void := func(measured, made windows.Tick, readings int64) Correction {
		return Correction{Measured: windows.Instant(measured), Made: made, Readings: readings}
	}

	for _, c := range []struct {
		name  string
		voids []Correction
		want  bool
	}{
		{name: "no void"},
		{name: "one of two", voids: []Correction{void(5*day, 8*day, 1)}},
		{name: "older readings", voids: []Correction{void(day, 8*day, 2)}},
		{name: "a spike after a long void", voids: []Correction{void(5*day, 6*day, 9)}},
		{name: "both at once", voids: []Correction{void(5*day, 8*day, 2)}, want: true},
		{name: "each before it was taken back", voids: []Correction{void(5*day, 5*day, 1), void(6*day, 6*day, 1)}, want: true},
	} {
		if got := spikes.IsCorrected(func(string) []Correction { return c.voids }); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
