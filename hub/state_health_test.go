package hub

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
)

func TestTheStatusShowsSkippedDeviceRecordsForADay(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	cores := []host.Status{
		{Partition: 0},
		{Partition: 1, Skipped: host.Gap{From: 10, To: 13, Found: now.Add(-23 * time.Hour)}},
		{Partition: 2, Skipped: host.Gap{From: 20, To: 21, Found: now.Add(-25 * time.Hour)}},
	}

	want := []string{"partition 1 has skipped the offsets 10 to 12"}
	if got := recentGaps(cores, now); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
