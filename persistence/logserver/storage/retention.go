package storage

import (
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Retention deletes whole runs from the front of partitions whose policy
// includes deletion: those that are old enough, those that are too much for
// their topic, and, while there is too much in all, the oldest of the largest topics
// (see shrink). It stops at Options.Floor and at the last stable offset. The run that is still
// growing is deleted for its age only, with all that is in it. See runSpan for
// how slow topics lose their records on time.
//
// A run that is due and that the floor holds back counts as deleted for the bound
// over all, and Options.HeldBack is called, so that the floor can move. Making up
// for such runs elsewhere would empty all other topics, down to their newest records.
//
// A topic that is to keep its records for ever takes no part in the bound over
// all: other programs keep what they can't make anew in such topics, and Kafka,
// which they were written for, has no such bound. Neither does its size push out
// what others keep. What is left to stop it is the disk's reserve.

// retained is a partition under retention. Its runs are read a few at a time.
type retained struct {
	p      *partition
	state  partitionValue
	limit  int64 // the last stable offset: nothing from there on is due
	floor  int64 // nothing from there on may go yet
	before int64 // ms, own time; runs of which all is older go
	most   int64 // bytes; negative: no bound

	front []run // the next runs that may go
	ended bool  // there are none after those
	due   int64 // the runs before this offset are due
	start int64 // the new log start: due, or less because of the floor
	bytes int64 // of the runs that are not due

	earlyBytes int64 // of the runs that go for the bound over all
	earlyOwn   int64 // ms, own time of the newest of those runs
	heldBytes  int64 // of the runs that are due and stay
}

// frontRuns is how many runs of a partition are read at once.
const frontRuns = 64

// peek returns the oldest run that is still there and may go.
func (r *retained) peek(db pebble.Reader) (run, bool, error) {
	if len(r.front) == 0 && !r.ended {
		err := runs(db, r.p.uid, r.state, r.due, func(m run) bool {
			if m.next > r.limit {
				r.ended = true
				return false
			}
			r.front = append(r.front, m)
			return len(r.front) < frontRuns
		})
		if err != nil {
			return run{}, false, err
		}
		r.ended = r.ended || len(r.front) < frontRuns
	}
	if len(r.front) == 0 {
		return run{}, false, nil
	}
	return r.front[0], true, nil
}

// take makes the oldest run due, and reports whether the floor lets the run go.
func (r *retained) take() bool {
	m := r.front[0]
	r.due, r.bytes, r.front = m.next, r.bytes-m.bytes, r.front[1:]
	if m.next > r.floor {
		r.heldBytes += m.bytes
		return false
	}
	r.start = m.next
	return true
}

// expire lets go what is too old or too much for the topic.
func (r *retained) expire(db pebble.Reader) error {
	for {
		m, ok, err := r.peek(db)
		if err != nil || !ok {
			return err
		}
		old := m.own < r.before
		if !old && (m.open || r.most < 0 || r.bytes-m.bytes < r.most) {
			return nil
		}
		r.take()
	}
}

// shrink applies the bound over all topics. Each topic may keep the same number of bytes, and what
// the small topics leave unused is divided among the large topics. A topic within its share loses
// nothing, even while a larger topic has no run that may go.
func shrink(db pebble.Reader, all []*retained, most int64) error {
	topics, sizes := map[string][]*retained{}, map[string]int64{}
	for _, r := range all {
		name := r.p.tp.Topic
		topics[name] = append(topics[name], r)
		sizes[name] += r.bytes
	}
	share := fairShare(slices.Sorted(maps.Values(sizes)), most)
	for _, partitions := range topics {
		if err := shrinkTopic(db, partitions, share); err != nil {
			return err
		}
	}
	return nil
}

// fairShare returns the size to which the largest topics must shrink so that all topics fit into
// total. sizes must be in ascending order.
func fairShare(sizes []int64, total int64) int64 {
	for i, size := range sizes {
		share := total / int64(len(sizes)-i)
		if size > share {
			return share
		}
		total -= size
	}
	return math.MaxInt64
}

// shrinkTopic lets the oldest runs of a topic's partitions go until they have at most most
// bytes together.
func shrinkTopic(db pebble.Reader, all []*retained, most int64) error {
	var sum int64
	for _, r := range all {
		sum += r.bytes
	}
	left := slices.Clone(all)
	for sum > most && len(left) > 0 {
		var oldest *retained
		var age int64
		for i := 0; i < len(left); i++ {
			m, ok, err := left[i].peek(db)
			if err != nil {
				return err
			}
			if !ok || m.open {
				left = slices.Delete(left, i, i+1)
				i--
				continue
			}
			if oldest == nil || m.own < age {
				oldest, age = left[i], m.own
			}
		}
		if oldest == nil {
			break
		}
		bytes := oldest.front[0].bytes
		sum -= bytes
		if oldest.take() {
			oldest.earlyBytes += bytes
			oldest.earlyOwn = max(oldest.earlyOwn, age)
		}
	}
	return nil
}

// retain is one round of retention at the own time now (ms).
func (l *Log) retain(now int64) error {
	var all, bounded []*retained // bounded: by Options.RetentionBytes
	err := l.snapshot(func(db pebble.Reader) error {
		for _, t := range l.directory.Load().topics {
			if !t.conf.delete {
				continue
			}
			for _, p := range t.partitions {
				state, ok, err := readPartition(db, p.uid)
				if err != nil {
					return err
				}
				if !ok {
					continue
				}
				r := &retained{
					p: p, state: state, limit: p.published.Load().stable, floor: l.deletable(p),
					due: state.start, start: state.start, bytes: state.bytes, most: t.conf.retentionBytes,
				}
				age := t.conf.retention
				if age == 0 {
					age = l.opts.Retention
				}
				r.before = math.MinInt64
				if age >= 0 {
					r.before = now - age.Milliseconds()
				}
				if err := r.expire(db); err != nil {
					return err
				}
				if age >= 0 {
					r.trim(db, l.time.date(r.before).UnixMilli(), runSpan(age).Milliseconds())
				}
				all = append(all, r)
				if !t.conf.keepsAll() {
					bounded = append(bounded, r)
				}
			}
		}
		if l.opts.RetentionBytes < 0 {
			return nil
		}
		return shrink(db, bounded, l.opts.RetentionBytes)
	})
	for _, r := range all {
		// A marker that stays is not due either, or it would pass for records that the floor holds back.
		r.start, r.due = r.p.keepGapMarker(r.start), r.p.keepGapMarker(r.due)
		if err != nil || r.start <= r.state.start {
			continue
		}
		l.upkeep.Lock()
		cerr := l.cutTo(r.p.uid, r.start)
		l.upkeep.Unlock()
		if cerr == nil {
			l.opts.Logger.Debug("deleted records that exceeded the retention", "topic", r.p.tp.Topic, "partition", r.p.tp.Partition, "before", r.start)
		} else if !errors.Is(cerr, kerr.UnknownTopicOrPartition) {
			err = cerr
		}
	}
	if err == nil {
		l.reportRetention(all, now)
	}
	return err
}

// deletable is the offset from which on nothing of the partition may be deleted
// by housekeeping.
func (l *Log) deletable(p *partition) int64 {
	limit := p.published.Load().stable
	if floor, ok := l.opts.Floor(p.tp.Topic, p.tp.Partition); ok {
		limit = min(limit, floor)
	}
	return limit
}
