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
