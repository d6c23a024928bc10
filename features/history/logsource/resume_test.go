package logsource

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestRecordsWithOldTimesThatOvertakeThePositionAreCopied(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, log := t.Context(), logtest.StartLossy(t, nil)
	must(log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "t", Partitions: 1, Retention: -1}))
	var m manifest.Manifest
	copyAll := func() (offsets []int64) {
		view, err := Look(ctx, log.Log, "hub", "t", 9000)
		must(err)
		r, err := view.Resume(ctx, &m, false)
		must(err)
		must(view.Copy(ctx, 0, r.Position.Next[0], view.Ranges[0].Stable, &r.Position.Trails[0], func(row *history.Row) error {
			offsets = append(offsets, row.Offset)
			return nil
		}))
		r.Position.Next[0] = view.Ranges[0].Stable
		m.SetPosition(r.Position)
		m.AddGaps(r.Gaps...)
		return offsets
	}
	logtest.Commit(t, log.Log, "t", 5000, "kept")
	setBack := log.Copy()
	logtest.Commit(t, log.Log, "t", 6000, "lost")
	copyAll()
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, "t", 1000, "a", "b", "c") })
	if got := copyAll(); !slices.Equal(got, []int64{2, 3, 4}) || len(m.Gaps) != 1 || m.Gaps[0].Cause != manifest.LogSetBack {
		t.Errorf("copied the offsets %v, with the gaps %v", got, m.Gaps)
	}
}
