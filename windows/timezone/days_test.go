package timezone

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

func localDays(t *testing.T, name string, days windows.Tick) windows.Window {
	t.Helper()
	zone, ok := Find(name)
	if !ok {
		t.Fatalf("%s is not a zone", name)
	}
	return windows.Window{Size: days * windows.Day, Hop: days * windows.Day, Origin: windows.Origin, Zone: zone}
}

func instant(t *testing.T, text string) windows.Tick {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return windows.TickOf(at)
}

func TestLocalDaysFollowTheClocks(t *testing.T) {
	for _, c := range []struct{ name, zone, at, start, end string }{
		{"23 hours", "Europe/Rome", "2026-03-29T12:00:00Z", "2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z"},
		{"25 hours", "Europe/Rome", "2026-10-24T22:00:01Z", "2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z"},
		{"midnight ends the day", "Europe/Rome", "2026-10-25T23:00:00Z", "2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z"},
		{"midnight is skipped", "America/Sao_Paulo", "2018-11-04T03:00:01Z", "2018-11-04T03:00:00Z", "2018-11-05T02:00:00Z"},
		{"midnight comes twice", "America/Havana", "2025-11-02T05:00:00Z", "2025-11-02T04:00:00Z", "2025-11-03T05:00:00Z"},
		{"a day is skipped", "Pacific/Apia", "2011-12-30T10:00:00Z", "2011-12-29T10:00:00Z", "2011-12-30T10:00:00Z"},
		{"after a skipped day", "Pacific/Apia", "2011-12-30T10:00:01Z", "2011-12-30T10:00:00Z", "2011-12-31T10:00:00Z"},
	} {
		w := localDays(t, c.zone, 1)
		end := w.FirstEnd(instant(t, c.at))
		if start := w.Start(end); start != instant(t, c.start) || end != instant(t, c.end) {
			t.Errorf("%s: got (%v, %v], want (%s, %s]", c.name, start, end, c.start, c.end)
		}
	}
}

// The model is the local date that package time gives for each record.
func TestOperatorCountsByLocalDate(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"Europe/Rome", "America/Sao_Paulo", "Australia/Lord_Howe", "Asia/Kolkata", "Pacific/Apia"} {
		for _, options := range []windows.Options{{}, {AcceptLate: true, Grace: windows.Hour}} {
			options.Window, options.Aggregates = localDays(t, name, 1), []windows.Aggregate{{Kind: windows.CountAll}}
			options.Window.StartInclusive = true
			op, err := windows.New(options)
			if err != nil {
				t.Fatal(err)
			}
			date := func(at windows.Tick) string {
				return at.Time().In(options.Window.Zone.(Zone).location).Format(time.DateOnly)
			}
			type day struct {
				date    string
				records int64
			}
			var got, want []day
			emit := func(r *windows.Result) error {
				if date(r.Start) != date(r.End-1) || date(r.Start-1) == date(r.Start) || date(r.End) == date(r.Start) {
					t.Errorf("%s: [%v, %v) is not a day", name, r.Start, r.End)
				}
				got = append(got, day{date(r.Start), r.Records})
				return nil
			}
			for at, end := instant(t, "2011-09-01T00:00:00Z"), instant(t, "2012-05-01T00:00:00Z"); at < end; at += windows.Tick(rng.IntN(5)) * 30 * windows.Minute {
				if len(want) == 0 || want[len(want)-1].date != date(at) {
					want = append(want, day{date: date(at)})
				}
				want[len(want)-1].records++
				op.Add(0, at, nil, nil)
				if err := op.Fire(at-windows.Day*windows.Tick(rng.IntN(3)), emit); err != nil {
					t.Fatal(err)
				}
			}
			if err := op.Fire(windows.MaxTick+windows.MaxSpan, emit); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: error %v\ngot  %v\nwant %v", name, err, got, want)
			}
		}
	}
}
