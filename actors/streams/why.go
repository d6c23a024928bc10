package streams

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxExplained bounds the queries of a pipeline that Why explains.
const maxExplained = 8

// Why explains the windows, left joins and analytic functions of a pipeline. The text covers one query
// after the other, and the other members are those of the first query. Of several plain windows, only
// the first is explained.
func (rn *Runner) Why(ctx context.Context, name, key string, end time.Time) (pipelines.Why, error) {
	s, queries, err := rn.Pipeline(ctx, name)
	if err != nil {
		return pipelines.Why{}, err
	}
	var at windows.Tick
	if !end.IsZero() {
		at = windows.TickOf(end)
	}
	var all, analytic []pipelines.Why
	for i, root := range queries {
		subject, q, ok := pipelines.SubjectOf(queries, i)
		if !ok || root.Part() > 0 || len(all)+len(analytic) == maxExplained || len(all) > 0 && q.Operator == nil && !q.InWindowList() && q.Window.Regular() {
			continue
		}
		w := rn.whyOf(ctx, &s, q, &explain{Pipeline: name, Key: key, WindowEnd: at, Subject: &subject})
		rn.explainChains(ctx, &w, &s, root)
		if q.Waiting().Kind == sql.WaitsForOrder { // These come last, so that they do not displace a window.
			analytic = append(analytic, w)
			continue
		}
		// Only the last node of a query writes its rows to the output.
		if rowKey := key; w.Closed && q == root {
			if len(q.Keys) == 0 {
				rowKey = windowKey
			}
			if rowKey != "" {
				rn.findRow(ctx, &w, q, &s, rowKey)
			}
		}
		if len(all) == 0 {
			rn.explainCourse(ctx, &w, &s, q)
		}
		all = append(all, w)
	}
	if all = append(all, analytic...); len(all) == 0 {
		w := rn.whyOf(ctx, &s, queries[0], &explain{Pipeline: name, Key: key, WindowEnd: at})
		if queries[0].KeepsState() {
			rn.explainChains(ctx, &w, &s, queries[0])
		}
		return w, nil
	}
	for _, w := range all[1:] {
		all[0].Text += "\n" + w.Text
	}
	return all[0], nil
}

// whyOf asks the partitions that run the node q. It returns the answer of the partition that has a
// pending row for the key, or else of the partition whose watermark is the smallest.
func (rn *Runner) whyOf(ctx context.Context, s *Status, q *sql.Query, question *explain) pipelines.Why {
	name, key := question.Pipeline, question.Key
	topic := q.Source
	if q.FromDevices {
		topic = rn.topics.DeviceLog
	}
	if q.Shuffles() {
		topic = rn.shuffleOf(&s.Definition).Name
	}
	rn.mu.Lock()
	src := rn.sources[topic]
	rn.mu.Unlock()
	if src == nil {
		return pipelines.Why{Pipeline: name, Text: fmt.Sprintf("The pipeline %q is not running: %s\n", name, s.Cause)}
	}
	first, count := int32(0), src.partitionsOf(name)
	if p, ok := homeOf(q, key, int(count)); ok {
		first, count = int32(p), 1
	}
	answers, errs := fanout.Gather(count, func(i int32) (*explanation, error) {
		m := *question
		m.Source, m.Partition = src.topic, first+i
		for j := range s.Partitions {
			if p := &s.Partitions[j]; p.Merges && p.Source == m.Source && p.Partition == m.Partition {
				m.Shown = p.Figures.Watermark
			}
		}
		return askOwner[*explanation](ctx, rn, m.Partition, &m)
	})
	var found *pipelines.Why
	var least windows.Tick
	for i, r := range answers {
		p, err := first+int32(i), errs[i]
		if err != nil {
			return pipelines.Why{Pipeline: name, Partition: p, Text: fmt.Sprintf("Partition %d of %s does not respond: %v\n", p, topic, err)}
		}
		if r.State != "running" || r.Failed != "" {
			return pipelines.Why{Pipeline: name, Partition: p, Lag: r.Lag,
				Text: fmt.Sprintf("Partition %d of %s is %s: %s\n", p, topic, r.State, cmp.Or(r.Cause, r.Failed, "retry in a few seconds"))}
		}
		if r.Known && (found == nil || r.before(found, least)) {
			found, least = &r.Why, r.Least
			found.End, found.Mark = r.End, r.Mark
		}
	}
	if found == nil {
		return pipelines.Why{Pipeline: name, Text: "The pipeline is starting. Retry in a few seconds.\n"}
	}
	return *found
}

// before reports whether an answer says more than the best one so far, whose watermark is least.
func (r *explanation) before(best *pipelines.Why, least windows.Tick) bool {
	switch {
	case r.Why.Pending != best.Pending:
		return r.Why.Pending
	case r.Why.Pending && r.End != best.End:
		return best.End == 0 || r.End != 0 && r.End < best.End // a row that needs more input has no time
	}
	return r.Least < least
}

// windowKey is the key of rows whose group is the window alone.
const windowKey = "[]"

// homeOf returns which of the partitions that a query's cores read has the group of a row with
// this key, if that can be told.
func homeOf(q *sql.Query, key string, partitions int) (int, bool) {
	at, keys := q.PartitionKeyIndex(), len(q.Keys)
	if a := q.Actor(); a != nil {
		at, keys = a.Device, len(a.Keys)
	}
	switch {
	case q.Shuffles(): // it hangs on the types of the group's values, which a text does not have
		return 0, false
	case key == "" || at < 0:
		return 0, false
	case keys > 1:
		var values []any
		if json.Unmarshal([]byte(key), &values) != nil || len(values) != keys {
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
