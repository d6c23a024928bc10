package remark

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestAWeekKeepsSevenDaysAndTheNewestExample(t *testing.T) {
	var w Week
	var now windows.Tick
	for hour := range 30 * 24 {
		var fresh Tally
		for i := range 3 {
			fresh.AddNewest(&Event{Kind: Late, Sender: "meter", Text: fmt.Sprint(hour, "/", i)})
		}
		now = windows.Tick(hour) * windows.Hour
		w.Advance(fresh, now)
	}
	if len(w.Days) != 7 || w.Advance(Tally{Input: 5}, now) {
		t.Errorf("the week has %d counts, or has changed without an event", len(w.Days))
	}
	const rest = ` records arrived late, up to 1ms after the event time, most often from "meter", last at 1970-01-30T23:00:00Z (example from "meter": 719/2); ` + raiseDelay
	for _, c := range []struct {
		days windows.Tick
		want string
	}{{0, ThisWeek + "504" + rest}, {2, Note + ThisWeek + "360" + rest}, {7, ""}} {
		later := now + c.days*windows.Day
		w.Advance(Tally{}, later)
		if got := strings.Join(w.Sum().LastingLines(ThisWeek, later, Remedies{}), "\n"); got != c.want {
			t.Errorf("after %d days: %s", c.days, got)
		}
	}
}

func TestTheFrequentSendersAreFoundInBoundedMemory(t *testing.T) {
	var parts [3]Tally
	for i := range 60_000 {
		parts[i%3].Add(&Event{Kind: Late, Sender: [...]string{"d" + strconv.Itoa(i), "first", "second", "first"}[i%4]})
	}
	var all Tally
	for _, part := range parts {
		all.Merge(part)
	}
	if line := all.Lines("")[0]; !strings.HasPrefix(line, "60000 records") || !strings.Contains(line, `most often from "first", "second" (`) || len(all.Counts[0].Senders) > maxSenders {
		t.Errorf("%s; %d senders", line, len(all.Counts[0].Senders))
	}
}

func TestLinesAreShortAndPrintable(t *testing.T) {
	odd := strings.Repeat("\x1b[2J\r\u202e\xffé", 1000)
	for kind := range wordings {
		for _, v := range []windows.Value{{}, windows.StringOf(odd)} {
			var tally Tally
			tally.Add(&Event{Kind: kind, Count: 2, Text: odd, Sender: odd, Value: v, Payload: []byte(odd), Span: windows.MaxTick - windows.MinTick})
			if line := tally.Lines("")[0]; len(line) > 1500 || strings.ContainsFunc(line, func(r rune) bool { return !strconv.IsPrint(r) }) {
				t.Errorf("%d bytes: %q", len(line), line)
			}
		}
	}
}

func TestEventsExpireButConfirmationsStay(t *testing.T) {
	var texts, numbers Recent
	numbers.Add(&Event{Kind: NotANumber, Text: "MAX(t)", Confirms: true})
	for minute := range 40 {
		if minute == 20 {
			texts.Add(&Event{Kind: NotANumber, Text: "MAX(t)", Tentative: true})
			texts.Add(&Event{Kind: NotANumber, Text: "MAX(status)", Tentative: true})
		}
		now := windows.Day + windows.Tick(minute)*windows.Minute
		sum := texts.Sum(now)
		sum.Merge(numbers.Sum(now))
		want := "[]"
		if minute >= 20 && minute < 30 {
			want = "[1 value that is not a number was left out (example: MAX(t))"
		}
		if got := fmt.Sprint(sum.Lines("")); !strings.HasPrefix(got, want) {
			t.Errorf("minute %d: %s", minute, got)
		}
	}
}

func TestTheAdviceForAGapMentionsRepairsOnlyIfTheyRun(t *testing.T) {
	for _, repairing := range []bool{false, true} {
		if got := (Remedies{Repairing: repairing}).advice(Gap); strings.Contains(got, "a repair counts") != repairing {
			t.Errorf("repairing is %v, and the advice is %q", repairing, got)
		}
	}
}
