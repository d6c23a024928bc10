package device

import (
	"testing"
	"time"
)

func TestNoEtagComesAgainAfterARestore(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	patch := func(tw *Twin) string {
		t.Helper()
		if _, err := tw.ApplyDesired([]byte(`{"a":1}`), now); err != nil {
			t.Fatal(err)
		}
		return tw.ETag()
	}
	seen := map[string]string{}
	note := func(what, etag string) {
		t.Helper()
		if before, ok := seen[etag]; ok {
			t.Errorf("%s and %s have the same etag %s", before, what, etag)
		}
		seen[etag] = what
	}
	// The hub goes on after its backup, which is restored twice.
	twin := NewTwin()
	patch(&twin)
	backup, end := twin, int64(100)
	note("the hub after the backup", patch(&twin))
	note("an identity there", Position{Offset: end}.etag())
	for _, later := range []time.Duration{time.Hour, time.Hour + time.Second} {
		first := RestoredFrom(now.Add(later), now, end)
		restored := backup
		restored.Restore(first)
		note("restored", restored.ETag())
		note("changed there", patch(&restored))
		note("identity there", Position{Offset: first}.etag())
		// A device is deleted and made again after the next two records, both of which changed
		// it twice.
		for range 4 {
			note("changed more", patch(&restored))
		}
		again := NewTwinAt(Position{Offset: first + 3})
		note("made again", again.ETag())
		if !again.Untouched() || restored.Untouched() {
			t.Error("a twin that was just made is one that nobody has touched")
		}
	}
}

func TestARestoredLogBeginsBehindAllThatWasThere(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	first := RestoredFrom(now, now.Add(-time.Minute), 100)
	if again := RestoredFrom(now.Add(-time.Hour), now, first+10); again <= first+10 {
		t.Errorf("with a clock that was set back it begins at %d, before the end %d", again, first+10)
	}
	if long := RestoredFrom(time.Time{}, now, 0); long < restoredOffset {
		t.Errorf("without a clock it begins at %d, like a log that was not restored", long)
	}
	// Programs read offsets from JSON, whose numbers are exact up to 2^53 in some languages.
	if in2100 := RestoredFrom(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC), now, 0); in2100 >= 1<<53 || changesAt(in2100) < 0 {
		t.Errorf("offsets of 2100 begin at %d", in2100)
	}
	if tw := NewTwinAt(Position{Offset: 1 << 40}); tw.ETag() != "AAAAAAAAAAE=" {
		t.Errorf("a hub that was not restored gives a new twin the etag %s", tw.ETag())
	}
}

// An operator tries several partition counts within minutes, and then returns to the first backup.
func TestEveryRestoreBeginsAboveTheRestoreBefore(t *testing.T) {
	minute := func(m int) time.Time { return time.Date(2026, 1, 2, 3, m, 0, 0, time.UTC) }
	const written = 1_000_000
	first := RestoredFrom(minute(1), minute(0), 100)
	ahead := first + restoreGap // a hub that was restored with a wrong clock
	for _, offsets := range [][]int64{
		{first, RestoredFrom(minute(3), minute(2), first+10), RestoredFrom(minute(4), minute(2), first+10), RestoredFrom(minute(5), minute(0), 100)},
		{ahead, RestoredFrom(minute(3), minute(2), ahead), RestoredFrom(minute(4), minute(2), ahead)},
	} {
		for i := 1; i < len(offsets); i++ {
			if offsets[i] <= offsets[i-1]+written {
				t.Errorf("restore %d of %v repeats offsets", i, offsets)
			}
		}
	}
}
