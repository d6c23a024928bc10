package remark

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestOnlyManyEventsThatAreMoreThanATraceAreNotable(t *testing.T) {
	for _, c := range []struct {
		input  int64
		counts map[Kind]int64
		lines  int
	}{
		{99, map[Kind]int64{Late: 99}, 0},
		{99_999, map[Kind]int64{Late: 100}, 1},
		{100_000, map[Kind]int64{Late: 100}, 0},
		{500, map[Kind]int64{Late: 60, Unreadable: 60}, 2},
		{500, map[Kind]int64{Late: 360, OutOfOrder: 1, Ahead: 1}, 1},
		{500, map[Kind]int64{OutOfOrder: 100, Ahead: 1}, 2},
		{500, map[Kind]int64{NoTime: 1, Late: 1}, 1},
	} {
		tally := Tally{Input: c.input}
		for kind, n := range c.counts {
			tally.Add(&Event{Kind: kind, Count: n})
		}
		if got := tally.Notable(NoTime).Lines(""); len(got) != c.lines {
			t.Errorf("%+v: %q", c, got)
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
