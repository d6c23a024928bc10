package sinks

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

// These words begin the metadata of a sink's offsets (docs/internals/formats/sink-positions.md).
const (
	plainPrefix = "sink/1 "
	trailPrefix = "sink/2 "
)

// owner names the topic and the sink in the metadata. The group's name does not tell whether an offset
// was committed for an earlier sink or an earlier topic of the same name.
func (w *Worker) owner() string { return fmt.Sprintf("%x %s", w.topic.ID, w.o.ID) }

// plainMetadata is the metadata of an offset that a release without trails has committed.
func (w *Worker) plainMetadata() string {
	if w.o.ID == "" {
		return ""
	}
	return plainPrefix + w.owner()
}

// positionLocked returns what the worker commits for the partition.
func (p *partition) positionLocked() eventlog.GroupOffset {
	return eventlog.GroupOffset{Offset: p.delivered, Metadata: fmt.Sprintf("%s%s %d %s", trailPrefix, p.w.owner(), p.fingerprintsFrom, p.trail)}
}

// adopt reads the metadata of a committed offset, and reports whether the partition continues there.
func (p *partition) adopt(c eventlog.GroupOffset, end int64) bool {
	if rest, ok := strings.CutPrefix(c.Metadata, trailPrefix+p.w.owner()+" "); ok {
		var trail []byte
		_, err := fmt.Sscan(rest, &p.fingerprintsFrom, &trail)
		return err == nil && p.trail.UnmarshalText(trail) == nil || c.Offset <= end
	}
	if c.Metadata == p.w.plainMetadata() {
		p.fingerprintsFrom = max(p.fingerprintsFrom, end)
		return c.Offset <= end
	}
	// An offset without a prefix was set with a Kafka tool, and is respected.
	return c.Offset <= end && !strings.HasPrefix(c.Metadata, plainPrefix) && !strings.HasPrefix(c.Metadata, trailPrefix)
}

// load returns partitions at the offsets of the consumer group, or else at the copies of those offsets,
// or else where a new sink begins.
func (w *Worker) load(ctx context.Context, numbers []int32) ([]*partition, error) {
	committed, err := w.o.Log.OffsetsWithMetadata(ctx, w.o.Group, w.o.Topic)
	if err != nil {
		return nil, err
	}

	missing := slices.DeleteFunc(slices.Clone(numbers), func(n int32) bool {
		_, ok := committed[n]
		return ok
	})
	copies, err := w.readCopies(ctx, missing)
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
		p := &partition{w: w, topic: w.topic, number: n, committed: noPosition, copied: noPosition, wake: make(chan struct{}, 1)}
		p.delivered = min(w.o.Start.offset(w.topic, n, r.Start), r.High)
		if c, ok := committed[n]; ok && p.adopt(c, r.High) {
			p.delivered, p.committed = c.Offset, c
		}
		if c, ok := copies[n]; ok && p.adopt(c, r.High) {
			p.delivered = c.Offset
		}
		p.reached, partitions = p.delivered, append(partitions, p)
	}
	return partitions, nil
}

// refreshInterval is how often unchanged offsets are committed again. The log deletes the offsets
// of a group that has not committed for some days, and tools would then show no lag for an idle sink.
const refreshInterval = time.Hour

// commit writes the delivered offsets that have changed to the consumer group.
func (w *Worker) commit(ctx context.Context, partitions []*partition) error {
	now := w.o.Now()
	refresh := now.Sub(w.lastRefresh) >= refreshInterval
	offsets := map[int32]eventlog.GroupOffset{}
	w.mu.Lock()
	for _, p := range partitions {
		if at := p.positionLocked(); refresh || at != p.committed {
			offsets[p.number] = at
		}
	}
	w.mu.Unlock()
	if len(offsets) == 0 {
		return nil
	}
	if err := w.requireTopic(ctx, w.topic); err != nil {
		return err
	}
	if err := w.o.Log.CommitWithMetadata(ctx, w.o.Group, w.o.Topic, offsets); err != nil {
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
