package timezone

import (
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestEveryZoneLoadsAndConvertsBack(t *testing.T) {
	names := Names()
	if len(names) < 700 {
		t.Fatalf("only %d zones", len(names))
	}
	for _, name := range names {
		zone, ok := Find(name)
		if !ok {
			t.Fatalf("%s is listed but not found", name)
		}
		for _, text := range []string{"0001-01-03", "2026-01-15T12:00:00.1234567", "2026-07-15T12:00", "9999-12-28"} {
			at, _ := windows.ParseTime(text)
			if back := zone.UTC(zone.Local(at)); back != at {
				t.Errorf("%s: %s comes back as %v", name, text, back.Time())
			}
		}
	}
}

func TestLocalTimesAroundAChangeOfTheClocks(t *testing.T) {
	for _, c := range []struct{ zone, local, utc string }{
		{"Europe/Rome", "2026-03-29T01:59", "2026-03-29T00:59"},
		{"Europe/Rome", "2026-03-29T02:30", "2026-03-29T01:30"}, // skipped
		{"Europe/Rome", "2026-03-29T03:00", "2026-03-29T01:00"},
		{"Europe/Rome", "2026-10-25T02:30", "2026-10-25T00:30"}, // repeated
		{"Europe/Rome", "2026-10-25T03:00", "2026-10-25T02:00"},
		{"pacific standard time", "2026-03-08T02:30", "2026-03-08T10:30"},
		{"America/Los_Angeles", "2026-11-01T01:30", "2026-11-01T08:30"},
		{"Australia/Lord_Howe", "2026-10-04T02:15", "2026-10-03T15:45"}, // a gap of half an hour
		{"-03:30", "2026-01-01T00:00", "2026-01-01T03:30"},
	} {
		zone, _ := Find(c.zone)
		local, _ := windows.ParseTime(c.local)
		if got := zone.UTC(local).Time().UTC().Format("2006-01-02T15:04"); got != c.utc {
			t.Errorf("%s in %s is %s UTC, want %s", c.local, c.zone, got, c.utc)
		}
	}
}

func TestNamesOfTheOperatingSystemAreNoZones(t *testing.T) {
	for _, name := range []string{"", "Local", "localtime", "posix/Europe/Rome", "../zoneinfo/UTC", "Europe", "+15:00"} {
		if _, ok := Find(name); ok {
			t.Errorf("%q is a zone", name)
		}
	}
}
