package agedsim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// retention is the hub's log.retention.
const retention = 20 * time.Second

// expiry deletes the records of one topic when they are older than the topic's retention.
//
// The log's own retention would not do. On a busy machine, a restart can take longer than the whole
// retention, and no hub survives the loss of input that it has never seen. So records age by the test's
// own clock, which stands still during an incident and while rows are overdue. The clock never waits for
// a checkpoint or a snapshot: the hub must save its state in time, as it must on Kafka.
type expiry struct {
	topic     string
	retention time.Duration
	marks     []mark
	deleted   map[int32]int64 // the offsets before which the test has deleted the records
}

// mark holds the ends of a topic's partitions at an age of the hub.
type mark struct {
	age  time.Duration
	ends map[int32]int64
}

// planExpiry finds the topics that the hub reads, and that have a retention.
func (r *run) planExpiry(ctx context.Context) error {
	existing, err := r.log.TopicNames(ctx)
	if err != nil {
		return err
	}
	names := eventlog.NamesOf(r.hub.Name)
	topics := []string{names.DeviceLog, names.Journal, names.TwinHistory, names.Shuffles[0]}
	for _, topic := range names.Shuffles[1:] {
		if slices.Contains(existing, topic) {
			topics = append(topics, topic)
		}
	}
	for _, l := range r.ledgers {
		if l.expires {
			topics = append(topics, r.topic(l.name))
		}
	}
	configs, err := r.log.DescribeConfigs(ctx, topics...)
	if err != nil {
		return err
	}
	for _, topic := range topics {
		ms, known := configs[topic].Number(eventlog.ConfigRetention)
		if !known {
			return fmt.Errorf("the log does not report the retention of topic %s", topic)
		}
		r.expiries = append(r.expiries, &expiry{topic: topic, retention: time.Duration(ms) * time.Millisecond})
	}
	return nil
}

// advance notes the ends of the topic at an age, and deletes the records that have expired by then.
func (e *expiry) advance(ctx context.Context, log *eventlog.Log, age time.Duration) error {
	ends, err := log.Stable(ctx, e.topic)
	if err != nil {
		return err
	}
	e.marks = append(e.marks, mark{age, ends})
	for age-e.marks[0].age >= e.retention {
		for partition, end := range e.marks[0].ends {
			if end <= e.deleted[partition] {
				continue
			}
			if err := log.DeleteRecords(ctx, e.topic, partition, end); err != nil {
				return err
			}
		}
		e.deleted = e.marks[0].ends
		e.marks = e.marks[1:]
	}
	return nil
}

// expiredSince reports whether a message from after a time has expired.
func (r *run) expiredSince(t time.Time) bool {
	deleted := r.expiries[0].deleted
	return slices.ContainsFunc(r.messages, func(m message) bool { return m.at.After(t) && m.offset < deleted[m.partition] })
}

// countExpired asks the log what is gone, and returns the topics that still have all their records.
func (r *run) countExpired(ctx context.Context) (whole []string, err error) {
	r.verdict.Expired = 0
	for _, e := range r.expiries {
		ranges, err := r.log.Offsets(ctx, e.topic)
		if err != nil {
			return nil, err
		}
		before := r.verdict.Expired
		for _, there := range ranges {
			r.verdict.Expired += there.Start
		}
		if r.verdict.Expired == before {
			whole = append(whole, e.topic)
		}
	}
	return whole, nil
}
