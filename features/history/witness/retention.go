package witness

import (
	"context"
	"errors"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Kept says how the retention of a topic has changed. Times are in milliseconds.
type Kept struct {
	// For is the retention at the last look.
	For int64 `json:"for"`
	// Since is the time before which an earlier retention may have deleted records, or 0.
	Since int64 `json:"since,omitempty"`
}

// with returns k after a look that has found a retention.
func (k Kept) with(retention, now int64) Kept {
	if k.For > 0 && k.For != retention {
		k.Since = max(k.Since, now-k.For)
	}
	k.For = retention
	return k
}

// ExpiredBefore returns the time before which the present or an earlier retention may have deleted records.
// retention must be positive.
func (f *Facts) ExpiredBefore(retention, now int64) int64 {
	return max(f.Kept.with(retention, now).Since, now-retention)
}

// LookAtTables notes the retention of some result topics. The next [Watcher.Look] keeps their facts.
func (w *Watcher) LookAtTables(ctx context.Context, topics []string) error {
	w.tables = topics
	if len(topics) == 0 {
		return nil
	}

	all, failed := w.Log.DescribeConfigs(ctx, topics...)
	_, now := w.Log.Now()
	for _, topic := range topics {
		if retention, known := all[topic].Number(eventlog.ConfigRetention); known {
			err := w.Store.Change(ctx, topic, func(f *Facts) { f.Kept = f.Kept.with(retention, now.UnixMilli()) })
			failed = errors.Join(failed, err)
		}
	}
	return failed
}
