package eventlog

import (
	"context"
	"errors"
	"time"
)

// Backlog is what a consumer has not read yet.
type Backlog struct {
	Records int64
	Oldest  time.Time // the timestamp of the oldest record; zero if there is none
}

// A sample of a partition ends at the first of these limits.
const (
	sampleRecords = 2000
	sampleBytes   = 2 << 20
)

// BacklogMeter measures the backlogs of consumers. One goroutine uses it at a time.
//
// The obvious measure, the end offset minus the consumer's offset, is wrong on the hub's topics.
// Commit markers and aborted records have offsets too, so a consumer that has read everything
// would still seem to be behind, and a slow trickle of records would count double. The meter
// therefore reads the first unread records of each partition. A backlog that fits into this sample
// is exact. In a larger backlog, the rest of the offsets are taken to be as dense as the sample.
//
// The meter remembers its samples, so it reads nothing for a consumer that has not moved, whether
// the consumer is idle or stuck.
type BacklogMeter struct {
	Log *Log

	samples, earlier map[sampleStart]*sample // those used since the last Sweep, and before it
}

type sampleStart struct {
	topicPartition
	offset int64
}

// sample describes the committed records from a sampleStart up to the offset next.
type sample struct {
	Backlog
	bytes int
	next  int64
}

func (s *sample) full() bool { return s.Records >= sampleRecords || s.bytes >= sampleBytes }

var errSampleFull = errors.New("enough records were sampled to estimate the backlog (a signal to stop reading, not a failure)")

// Sweep forgets the samples that were not used since the previous call. A long-lived meter calls it
// after each round of measurements, which limits its memory to the samples of two rounds.
func (m *BacklogMeter) Sweep() { m.samples, m.earlier = nil, m.samples }

// Queue measures the backlog of a topic that one consumer group of the same name reads from the
// beginning, as a webhook does. A topic that does not exist has no backlog.
func (m *BacklogMeter) Queue(ctx context.Context, topic string) (Backlog, error) {
	if _, err := m.Log.Topic(ctx, topic); errors.Is(err, ErrNoTopic) {
		return Backlog{}, nil
	}
	positions, err := m.Log.GroupOffsets(ctx, topic, topic)
	if err != nil {
		return Backlog{}, err
	}
	ranges, err := m.Log.Offsets(ctx, topic)
	if err != nil {
		return Backlog{}, err
	}
	for p, r := range ranges {
		if _, ok := positions[p]; !ok {
			positions[p] = r.Start
		}
	}
	return m.Measure(ctx, topic, positions, ranges)
}

// Measure returns the backlog of a consumer at the given positions, in the partitions for which it
// has one. A position that is outside the log counts as the start of its partition, so the caller
// must get the positions before the ranges.
func (m *BacklogMeter) Measure(ctx context.Context, topic string, positions map[int32]int64, ranges map[int32]Range) (Backlog, error) {
	var b Backlog
	for p, from := range positions {
		r := ranges[p]
		if from < r.Start || from > r.High {
			from = r.Start
		}
		if from >= r.Stable {
			continue
		}
		s, err := m.sample(ctx, sampleStart{topicPartition{topic, p}, from}, r.Stable)
		if err != nil {
			return Backlog{}, err
		}
		if s.Records == 0 {
			continue
		}
		gaps := m.Log.Gaps(topic, p)
		b.Records += s.Records + gaps.Count(s.next, r.Stable)*s.Records/gaps.Count(from, s.next)
		if b.Oldest.IsZero() || s.Oldest.Before(b.Oldest) {
			b.Oldest = s.Oldest
		}
	}
	return b, nil
}

// sample returns the sample that begins at start, extended until it is full or reaches end.
func (m *BacklogMeter) sample(ctx context.Context, start sampleStart, end int64) (*sample, error) {
	s := m.samples[start]
	if s == nil {
		s = m.earlier[start]
	}
	if s == nil || s.next > end { // the topic may have been created again
		s = &sample{next: start.offset}
	}
	if m.samples == nil {
		m.samples = map[sampleStart]*sample{}
	}
	m.samples[start] = s
	for s.next < end && !s.full() {
		to := min(m.Log.Gaps(start.topic, start.partition).Forward(s.next, sampleRecords), end)
		err := m.Log.ScanRange(ctx, start.topic, start.partition, s.next, to, func(r *Record) error {
			if s.full() {
				return errSampleFull
			}
			if s.Records == 0 || r.Timestamp.Before(s.Oldest) {
				s.Oldest = r.Timestamp
			}
			s.Records, s.bytes, s.next = s.Records+1, s.bytes+RecordBytes(r), r.Offset+1
			return nil
		})
		switch {
		case err == nil:
			s.next = to
		case !errors.Is(err, errSampleFull):
			return nil, err
		}
	}
	return s, nil
}
