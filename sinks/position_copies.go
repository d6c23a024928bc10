package sinks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// The log deletes the offsets of a consumer group that has not committed for some days, for example
// while the hub is down. A worker therefore keeps a copy of each offset in a compacted topic
// (docs/internals/formats/sink-positions.md). The copy counts only if the group has no offset, because
// Kafka tools and the nodes of earlier releases move the group alone.

const (
	copyVersion = 1
	// copyInterval is the least time between two copies of a position that moves forward. File sinks
	// and the history search the same topic, so it must stay small.
	copyInterval = time.Minute
)

// positionCopy is the stored form of a copy.
type positionCopy struct {
	Version  int    `json:"version"`
	Offset   int64  `json:"offset"`
	Metadata string `json:"metadata"`
}

// noPosition differs from every position of a partition.
var noPosition = eventlog.GroupOffset{Offset: -1}

// copyKey includes both IDs, so that no later sink or topic of the same name finds the copy.
func (w *Worker) copyKey(partition int32) string {
	return fmt.Sprintf("position.%s.%s.%x.%d", w.o.Group, w.o.ID, w.topic.ID, partition)
}

// readCopies returns the copied positions of those partitions that have one.
func (w *Worker) readCopies(ctx context.Context, numbers []int32) (map[int32]eventlog.GroupOffset, error) {
	copies := map[int32]eventlog.GroupOffset{}
	if len(numbers) == 0 {
		return copies, nil
	}

	topic := eventlog.SinkFilesTopic(w.o.Hub).Name
	_, err := w.o.Log.Topic(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return copies, nil
	}

	// A search for each key would read the whole topic for each partition of a new sink.
	var values map[string][]byte
	if err == nil {
		values, err = w.o.Log.ReadSnapshot(ctx, topic)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot look for the sink's saved position in topic %s: %w", topic, err)
	}

	for _, n := range numbers {
		value, ok := values[w.copyKey(n)]
		if !ok {
			continue
		}

		var c positionCopy
		if err := json.Unmarshal(value, &c); err != nil || c.Version != copyVersion {
			return nil, fmt.Errorf("cannot decode the sink's position in topic %s; if a newer version of gemello wrote it, upgrade this node", topic)
		}
		copies[n] = eventlog.GroupOffset{Offset: c.Offset, Metadata: c.Metadata}
	}
	return copies, nil
}

// copyDue reports whether the committed position must be copied now. last is true if the worker is
// giving the partition up.
func (p *partition) copyDue(now time.Time, last bool) bool {
	age := now.Sub(p.copiedAt).Abs()
	if p.committed == p.copied {
		return age >= refreshInterval // a former owner may have written an older copy since
	}

	movedBack := p.committed.Offset < p.copied.Offset // the old copy would skip records
	return last || movedBack || age >= copyInterval
}

// copyPositions copies the committed positions that are due. A failure is only logged, because the
// group has the positions.
func (w *Worker) copyPositions(ctx context.Context, partitions []*partition, last bool) {
	now := w.o.Now()
	var due []*partition
	for _, p := range partitions {
		if p.copyDue(now, last) {
			due = append(due, p)
		}
	}
	if len(due) == 0 {
		return
	}

	err := w.writeCopies(ctx, due)
	for _, p := range due {
		p.copied, p.copiedAt = p.committed, now
		if err != nil {
			p.copied = noPosition // the next attempt follows after copyInterval
		}
	}

	if err != nil && !errors.Is(err, context.Canceled) {
		w.o.Logger.Warn("cannot save a copy of a sink's position, so records may be delivered again after the hub was down for days; check that the node may create and write the topic",
			"copies", eventlog.SinkFilesTopic(w.o.Hub).Name, "err", err)
	}
}

func (w *Worker) writeCopies(ctx context.Context, partitions []*partition) error {
	topic := eventlog.SinkFilesTopic(w.o.Hub)
	if err := w.o.Log.EnsureTopics(ctx, topic); err != nil {
		return err
	}

	var records []Record
	for _, p := range partitions {
		value, err := json.Marshal(positionCopy{Version: copyVersion, Offset: p.committed.Offset, Metadata: p.committed.Metadata})
		if err != nil {
			return err
		}
		records = append(records, Record{Topic: topic.Name, Key: []byte(w.copyKey(p.number)), Value: value})
	}

	done := make(chan error, 1)
	w.o.Appender.AppendAll(ctx, records, func(err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
