package witness

import "testing"

func TestALongerRetentionBringsNoRecordBack(t *testing.T) {
	f := Facts{Kept: Kept{}.with(100, 1000)}
	if got := f.ExpiredBefore(100, 2000); got != 1900 {
		t.Errorf("with the same retention, records have expired before %d", got)
	}
	if got := f.ExpiredBefore(500, 2000); got != 1900 {
		t.Errorf("before the next look, records have expired before %d", got)
	}

	f.Kept = f.Kept.with(500, 2000)
	for now, want := range map[int64]int64{2100: 1900, 3000: 2500} {
		if got := f.ExpiredBefore(500, now); got != want {
			t.Errorf("at %d, records have expired before %d, want %d", now, got, want)
		}
	}
}
