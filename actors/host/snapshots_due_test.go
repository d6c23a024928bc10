package host

import (
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

func TestWhenASnapshotIsDue(t *testing.T) {
	const position = 1_000_000
	now := time.Unix(1e9, 0)
	taken := func(offset int64, journalSeq uint64, ago time.Duration) recovery.Snapshot {
		return recovery.Snapshot{ID: 1, Pieces: 1, Offset: offset, JournalSeq: journalSeq, TakenAt: now.Add(-ago).UnixMilli()}
	}
	for name, c := range map[string]struct {
		expiry
		rewind   int64
		snapshot recovery.Snapshot
		bytes    int64
		span     windows.Tick
		stalled  time.Duration
		want     bool
	}{
		"a busy short window":               {span: windows.Minute},
		"a busy long window":                {span: windows.Day, want: true},
		"a state as large as its input":     {span: windows.Day, bytes: 100 * position},
		"little input since the snapshot":   {span: windows.Day, snapshot: taken(position-500, 5, time.Hour)},
		"input that expires soon":           {expiry: expiry{aging: 1}, want: true},
		"old input that is passed quickly":  {expiry: expiry{aging: position}, rewind: position - 10},
		"a short window in a backlog":       {expiry: expiry{aging: position}, span: windows.Minute},
		"a short window after a backlog":    {expiry: expiry{aging: position}, span: windows.Minute, stalled: time.Minute, want: true},
		"a long window in a backlog":        {expiry: expiry{aging: position}, span: windows.Day, bytes: 100 * position, want: true},
		"input that has vanished":           {expiry: expiry{start: position}, snapshot: taken(position-1, 5, 0), want: true},
		"an old snapshot":                   {snapshot: taken(position-1, 5, 9*time.Hour), want: true},
		"an old snapshot without any news":  {expiry: expiry{start: position, aging: position, journalStart: 9}, snapshot: taken(position, 5, 999*time.Hour)},
		"an old snapshot and a tick":        {snapshot: taken(position, 4, 9*time.Hour), want: true},
		"a tick that may have been deleted": {expiry: expiry{journalStart: 9}, snapshot: taken(position, 4, 0), want: true},
		"a snapshot that has been deleted":  {expiry: expiry{lostSnapshots: []uint64{1}}, snapshot: taken(position, 5, 0), want: true},
	} {
		c.maxAge = 8 * time.Hour
		rules := snapshotRules{expiry: c.expiry, checkpoint: &recovery.Checkpoint{Offset: position, JournalSeq: 5}, now: now, minReplay: 1000}
		p := &recovery.PipelineClock{Rewind: c.rewind, Snapshot: c.snapshot}
		if got := rules.due(p, replayAge{since: now.Add(-time.Minute), moved: now.Add(-c.stalled), position: position - 100}, func() (int64, windows.Tick) { return c.bytes, c.span }); got != c.want {
			t.Errorf("%s: due is %v", name, got)
		}
	}
}
