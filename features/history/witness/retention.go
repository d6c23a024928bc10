package witness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// tablesEvery is how often the watcher reads the oldest records of the result topics. A query compares the
	// topic with the last look itself, so it misses no loss in between.
	tablesEvery = time.Minute
	// clockSlack is by how much the log may seem to delete a record early, because its clock differs.
	clockSlack = int64(time.Minute / time.Millisecond)
)

// Kept says what a topic has lost, other than by its present retention. Times are in milliseconds.
//
// The log tells only its oldest remaining record, before which a pipeline may have had nothing to write for
// months. So that record alone would make every quiet table look incomplete.
type Kept struct {
	// For is the retention at the last look.
	For int64 `json:"for"`
	// Oldest is the time of the oldest record at the last look, or 0 if there was none.
	Oldest int64 `json:"oldest,omitempty"`
	// Since is the time before which an earlier retention, a limit on size or an admin may have deleted records, or 0.
	Since int64 `json:"since,omitempty"`
}

// Sight is what one look at a topic has found.
type Sight struct {
	Now, Retention int64
	// Oldest is as in [Kept]. Complete is the time from which the log itself knows that no record is missing.
	Oldest, Complete int64
	// CutShort is the time of the newest record that gemello's own log has deleted to limit its size, or 0.
	CutShort int64
}

// SightOf looks at the topic of a view, which has a retention.
func SightOf(ctx context.Context, log *eventlog.Log, view *logsource.View, retention int64) (Sight, error) {
	begin, oldest, err := view.Begin(ctx, nil)
	if err != nil {
		return Sight{}, err
	}
	pressure, err := log.Pressure(ctx, view.Topic.Name)
	if err != nil {
		return Sight{}, err
	}

	s := Sight{Now: view.Now, Retention: retention, Complete: begin.Time}
	if oldest < view.Now {
		s.Oldest = oldest
	}
	if newest, ok := pressure.CutShort[view.Topic.Name]; ok {
		s.CutShort = newest.UnixMilli()
	}
	return s, nil
}

// with returns k after a look.
func (k Kept) with(s Sight) Kept {
	if k.For > 0 && k.For != s.Retention {
		k.Since = max(k.Since, s.Now-k.For)
	}
	if s.CutShort != 0 {
		k.Since = max(k.Since, s.CutShort+1)
	}

	isGone := k.Oldest != 0 && (s.Oldest == 0 || s.Oldest > k.Oldest)
	hasExpired := s.Retention > 0 && k.Oldest < s.Now-s.Retention+clockSlack
	if isGone && !hasExpired {
		k.Since = max(k.Since, s.Complete)
	}

	k.For, k.Oldest = s.Retention, s.Oldest
	return k
}

// LostBefore returns the time before which the topic may lack records. The retention must be positive.
func (f *Facts) LostBefore(s Sight) int64 {
	return max(f.Kept.with(s).Since, s.Now-s.Retention)
}

// LookAtTables notes what some result topics have lost. The next [Watcher.Look] keeps their facts.
func (w *Watcher) LookAtTables(ctx context.Context, topics []string) error {
	_, now := w.Log.Now()
	isDue := now.Sub(w.tablesSeen) >= tablesEvery || !slices.Equal(topics, w.tables)
	w.tables = topics
	if len(topics) == 0 || !isDue {
		return nil
	}
	w.tablesSeen = now

	all, failed := w.Log.DescribeConfigs(ctx, topics...)
	for _, topic := range topics {
		if retention, known := all[topic].Number(eventlog.ConfigRetention); known {
			failed = errors.Join(failed, w.lookAtTable(ctx, topic, retention, now.UnixMilli()))
		}
	}
	return failed
}

func (w *Watcher) lookAtTable(ctx context.Context, topic string, retention, now int64) error {
	view, err := logsource.Look(ctx, w.Log, w.Hub, topic, now)
	if err != nil {
		return err
	}
	s, err := SightOf(ctx, w.Log, view, retention)
	if err != nil {
		return err
	}
	return w.Store.Change(ctx, topic, func(f *Facts) { f.Kept = f.Kept.with(s) })
}
