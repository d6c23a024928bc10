package sinks

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Group returns the name of the consumer group that holds the delivered offsets of a sink.
func Group(hub, sink string) string { return eventlog.HubTopic(hub, "sink."+sink) }

// Start is where a new sink begins. A partition without an offset begins at its oldest record,
// and so does every partition of a topic with another ID.
type Start struct {
	TopicID [16]byte        `json:"topicId,omitzero"`
	Offsets map[int32]int64 `json:"offsets,omitempty"`
}

// StartNow returns the Start that leaves out the records that are committed now.
func StartNow(ctx context.Context, log *eventlog.Log, topic string) (Start, error) {
	return startOf(ctx, log, topic, func() (map[int32]int64, error) { return log.Stable(ctx, topic) })
}

// StartAt returns the Start at the first record of each partition that is not older than t.
func StartAt(ctx context.Context, log *eventlog.Log, topic string, t time.Time) (Start, error) {
	return startOf(ctx, log, topic, func() (map[int32]int64, error) { return log.OffsetsSince(ctx, topic, t) })
}

func startOf(ctx context.Context, log *eventlog.Log, topic string, offsets func() (map[int32]int64, error)) (Start, error) {
	info, err := log.Topic(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return Start{}, nil
	}
	if err != nil {
		return Start{}, err
	}
	s := Start{TopicID: info.ID}
	s.Offsets, err = offsets()
	return s, err
}

// offset returns where a new sink begins in a partition whose oldest record is at oldest.
func (s Start) offset(topic eventlog.TopicInfo, partition int32, oldest int64) int64 {
	if at, ok := s.Offsets[partition]; ok && s.TopicID == topic.ID {
		return at
	}
	return oldest
}

// metadataPrefix begins the metadata of a sink's offsets (docs/internals/formats/sink-positions.md).
const metadataPrefix = "sink/1 "

// metadata returns what the worker commits with each offset. The group's name does not tell
// whether an offset was committed for an earlier sink or an earlier topic of the same name.
func (w *Worker) metadata() string {
	if w.o.ID == "" {
		return ""
	}
	return fmt.Sprintf("%s%x %s", metadataPrefix, w.topic.ID, w.o.ID)
}

// load returns partitions at the offsets of the consumer group, or else where a new sink begins.
func (w *Worker) load(ctx context.Context, numbers []int32) ([]*partition, error) {
	committed, err := w.o.Log.OffsetsWithMetadata(ctx, w.o.Group, w.o.Topic)
	if err != nil {
		return nil, err
	}
	ranges, err := w.o.Log.Offsets(ctx, w.o.Topic)
	if err != nil {
		return nil, err
	}
	var partitions []*partition
	for _, n := range numbers {
		r, ok := ranges[n]
		if !ok {
			continue
		}
		c, ok := committed[n]
		// An offset without the prefix was set with a Kafka tool, and is respected.
		if ok && (c.Metadata == w.metadata() || !strings.HasPrefix(c.Metadata, metadataPrefix)) && c.Offset <= r.High {
			partitions = append(partitions, newPartition(w, n, c.Offset, c.Offset))
		} else {
			partitions = append(partitions, newPartition(w, n, min(w.o.Start.offset(w.topic, n, r.Start), r.High), -1))
		}
	}
	return partitions, nil
}

// refreshInterval is how often unchanged offsets are committed again. The log deletes the offsets
// of a group that has not committed for some days, and an idle sink would then start over.
const refreshInterval = time.Hour

// commit writes the delivered offsets that have changed to the consumer group.
func (w *Worker) commit(ctx context.Context, partitions []*partition) error {
	now := w.o.Now()
	refresh := now.Sub(w.lastRefresh) >= refreshInterval
	offsets := map[int32]int64{}
	w.mu.Lock()
	for _, p := range partitions {
		if refresh || p.delivered != p.committed {
			offsets[p.number] = p.delivered
		}
	}
	w.mu.Unlock()
	if len(offsets) == 0 {
		return nil
	}
	if err := w.requireTopic(ctx, w.topic); err != nil {
		return err
	}
	if err := w.o.Log.CommitWithMetadata(ctx, w.o.Group, w.o.Topic, offsets, w.metadata()); err != nil {
		return err
	}
	for _, p := range partitions {
		if at, ok := offsets[p.number]; ok {
			p.committed = at
		}
	}
	if refresh && len(partitions) == len(w.partitions) {
		w.lastRefresh = now
	}
	return nil
}
