package eventlog_test

import (
	"context"
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestABacklogCountsRecordsAndNoCommitMarkers(t *testing.T) {
	t.Parallel()
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "queue", eventlog.TopicSpec{})
		term, err := u.NewTerm(within(t), u.prefix+"writer", eventlog.TermOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer term.Close()
		meter := &eventlog.BacklogMeter{Log: u.Log}
		backlog := func(end int64) eventlog.Backlog {
			t.Helper()
			// Kafka writes the marker after it has answered the commit.
			if err := u.ScanRange(within(t), topic, 0, end-2, end-1, func(*eventlog.Record) error { return nil }); err != nil {
				t.Fatal(err)
			}
			b, err := meter.Queue(within(t), topic)
			if err != nil {
				t.Fatal(err)
			}
			meter.Sweep()
			return b
		}
		moveTo := func(offset int64) {
			t.Helper()
			if err := u.CommitGroupOffsets(within(t), topic, eventlog.Positions{topic: {0: offset}}); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 3 {
			commitValues(t, term, topic, i, 1) // the records have the offsets 0, 2 and 4
		}
		if b := backlog(6); b.Records != 3 || b.Oldest.IsZero() {
			t.Errorf("before the first offset is committed: %+v, want 3 records", b)
		}
		moveTo(5)
		if b := backlog(6); b != (eventlog.Backlog{}) {
			t.Errorf("with only a marker left: %+v", b)
		}
		commitValues(t, term, topic, 3, 10)
		if b := backlog(17); b.Records != 10 {
			t.Errorf("after 10 more records: %+v", b)
		}
		commitValues(t, term, topic, 13, 4990)
		large := backlog(5008)
		if large.Records < 4950 || large.Records > 5050 {
			t.Errorf("5000 records are estimated as %d", large.Records)
		}

		// A consumer that has not moved is measured without the log, so even a canceled call succeeds.
		ranges, err := u.Offsets(within(t), topic)
		if err != nil {
			t.Fatal(err)
		}
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		if b, err := meter.Measure(canceled, topic, map[int32]int64{0: 5}, ranges); err != nil || b != large {
			t.Errorf("the second measurement is %+v, %v; want %+v", b, err, large)
		}
		meter.Sweep()
		meter.Sweep()
		if _, err := meter.Measure(canceled, topic, map[int32]int64{0: 5}, ranges); err == nil {
			t.Error("the meter has kept a sample that was not used for a whole round")
		}

		if groups, err := u.GroupNames(within(t)); err != nil || !slices.Contains(groups, topic) {
			t.Errorf("the groups are %q, %v", groups, err)
		}
		if got := u.GroupPositions(within(t), topic); got[topic][topic][0] != 5 {
			t.Errorf("the positions are %v", got)
		}
	})
}
