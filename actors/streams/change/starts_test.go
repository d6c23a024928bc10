package change

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

func TestAStartFromNowIsNotDescribedAsInThePast(t *testing.T) {
	now := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	course := settings.Course{
		Backfilled: now, From: new(windows.TickOf(now)), Began: new(windows.MinTick),
		Current: settings.Run{Starts: map[string][]settings.RunStart{}},
	}
	want := "starts at the requested time: it reads devices and writes the rows from " + course.From.String() + " on"
	if kind, text := courseStart(&course, nil, "devices"); kind != StartPast || text != want {
		t.Errorf("got %s, %q; want %s, %q", kind, text, StartPast, want)
	}
}
