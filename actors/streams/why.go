package streams

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// Why explains a window of a pipeline: on the partition of a key, else on the
// partition whose watermark is the smallest.
func (rn *Runner) Why(ctx context.Context, name, key string, end time.Time) (pipelines.Why, error) {
	s, queries, err := rn.Pipeline(ctx, name)
	if err != nil {
		return pipelines.Why{}, err
	}
	q := queries[0]
	if i := slices.IndexFunc(queries, func(q *sql.Query) bool { return q.Window != nil }); i >= 0 {
		q = queries[i]
	}
	topic := q.Source
	if q.FromDevices {
		topic = rn.topics.DeviceLog
	}
	if q.Shuffles() {
		topic = rn.topics.Shuffle
	}
	rn.mu.Lock()
	src := rn.sources[topic]
	rn.mu.Unlock()
	if src == nil {
		return pipelines.Why{Pipeline: name, Text: fmt.Sprintf("The pipeline %q is not running: %s\n", name, s.Cause)}, nil
	}
	first, last := 0, len(src.hosts)
	if p, ok := homeOf(q, key, len(src.hosts)); ok {
		first, last = p, p+1
	}
	var at windows.Tick
	if !end.IsZero() {
		at = windows.TickOf(end)
	}
	var found *pipelines.Why
	var least windows.Tick
	for p := first; p < last; p++ {
		r, err := askOwner[*explanation](ctx, rn, int32(p), &explain{Source: src.topic, Partition: int32(p), Pipeline: name, Key: key, WindowEnd: at})
		if err != nil {
			return pipelines.Why{Pipeline: name, Partition: int32(p), Text: fmt.Sprintf("Partition %d of %s does not respond: %v\n", p, topic, err)}, nil
		}
		if r.State != "running" || r.Failed != "" {
			return pipelines.Why{Pipeline: name, Partition: int32(p), Lag: r.Lag,
				Text: fmt.Sprintf("Partition %d of %s is %s: %s\n", p, topic, r.State, cmp.Or(r.Cause, r.Failed, "retry in a few seconds"))}, nil
		}
		if r.Known && (found == nil || r.Least < least) {
			found, least = &r.Why, r.Least
			found.End, found.Mark = r.End, r.Mark
		}
	}
	if found == nil {
		return pipelines.Why{Pipeline: name, Text: "The pipeline is starting. Retry in a few seconds.\n"}, nil
	}
	if q.Window != nil && len(q.Keys) == 0 {
		key = windowKey
	}
	if found.Closed && key != "" {
		rn.findRow(ctx, found, q, &s, key)
	}
	return *found, nil
}

// windowKey is the key of rows whose group is the window alone.
const windowKey = "[]"

// homeOf returns which of the partitions that a query's cores read has the group of a row with
// this key, if that can be told.
func homeOf(q *sql.Query, key string, partitions int) (int, bool) {
	at := q.PartitionKeyIndex()
	switch {
	case q.Shuffles(): // it hangs on the types of the group's values, which a text does not have
		return 0, false
	case key == "" || at < 0:
		return 0, false
	case len(q.Keys) > 1:
		var values []any
		if json.Unmarshal([]byte(key), &values) != nil || len(values) != len(q.Keys) {
			return 0, false
		}
		text, ok := values[at].(string)
		if !ok {
			return 0, false
		}
		key = text
	}
	return int(partitionOfKey(key, partitions)), true
}
