package witness

import "testing"

func TestALongerRetentionBringsNoRecordBack(t *testing.T) {
	f := Facts{Kept: Kept{}.with(Sight{Retention: 100, Now: 1000})}
	if got := f.LostBefore(Sight{Retention: 100, Now: 2000}); got != 1900 {
		t.Errorf("with the same retention, records have expired before %d", got)
	}
	if got := f.LostBefore(Sight{Retention: 500, Now: 2000}); got != 1900 {
		t.Errorf("before the next look, records have expired before %d", got)
	}

	f.Kept = f.Kept.with(Sight{Retention: 500, Now: 2000})
	for now, want := range map[int64]int64{2100: 1900, 3000: 2500} {
		if got := f.LostBefore(Sight{Retention: 500, Now: now}); got != want {
			t.Errorf("at %d, records have expired before %d, want %d", now, got, want)
		}
	}
}

func TestRecordsThatGoBeforeTheyExpireAreALoss(t *testing.T) {
	const day = 86_400_000
	for _, c := range []struct {
		name string
		next Sight
		want int64
	}{
		{name: "nothing has gone", next: Sight{Now: 101 * day, Oldest: 90 * day, Complete: 90 * day}, want: 71 * day},
		{name: "the oldest record has expired", next: Sight{Now: 121 * day, Oldest: 110 * day, Complete: 110 * day}, want: 91 * day},
		{name: "an admin has deleted it", next: Sight{Now: 101 * day, Oldest: 95 * day, Complete: 96 * day}, want: 96 * day},
		{name: "an admin has deleted all", next: Sight{Now: 101 * day, Complete: 101 * day}, want: 101 * day},
		{name: "the log has reached its size", next: Sight{Now: 121 * day, Oldest: 110 * day, Complete: 110 * day, CutShort: 105 * day}, want: 105*day + 1},
	} {
		f := Facts{Kept: Kept{For: 30 * day, Oldest: 90 * day}}
		c.next.Retention = 30 * day
		if got := f.LostBefore(c.next); got != c.want {
			t.Errorf("%s: records may be missing before day %d, want %d", c.name, got/day, c.want/day)
		}

		// The next look no longer sees the loss, but the facts have it.
		f.Kept, c.next.CutShort = f.Kept.with(c.next), 0
		if got := f.LostBefore(c.next); got != c.want {
			t.Errorf("%s: after the look, records may be missing before day %d, want %d", c.name, got/day, c.want/day)
		}
	}
}
