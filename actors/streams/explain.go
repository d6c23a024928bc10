package streams

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Explain asks the partitions that run the node q. It returns the answer of the partition that has a
// pending row for the key, or else of the partition whose watermark is the smallest.
func (rn *Runner) Explain(ctx context.Context, s *Status, q *sql.Query, subject *pipelines.Subject, key string, end windows.Tick) pipelines.Why {
	name := s.Definition.Name
	topic := rn.catalog.SourceTopic(q)
	if q.Shuffles() {
		topic = rn.catalog.ShuffleOf(&s.Definition).Name
	}
	src := rn.sourceOf(topic)
	if src == nil {
		return pipelines.Why{Pipeline: name, Text: fmt.Sprintf("The pipeline %q is not running: %s\n", name, s.Cause)}
	}

	// A key whose partition is known needs only one question.
	first, count := int32(0), src.partitionsOf(name)
	if p, ok := homeOf(q, key, int(count)); ok {
		first, count = int32(p), 1
	}
	answers, errs := fanout.Gather(count, func(i int32) (*explanation, error) {
		m := explain{Source: src.topic, Partition: first + i, Pipeline: name, Key: key, WindowEnd: end, Subject: subject}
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
		return best.End == 0 || (r.End != 0 && r.End < best.End) // a row that needs more input has no time
	}
	return r.Least < least
}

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
