package growth

import (
	"context"
	"errors"
	"hash/crc32"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
)

// No checkpoint shows a growth from before a run's start, and Kafka does not record when a topic has grown.
// But the earlier records show it: they lie where their keys belonged with fewer partitions.

// The bounds of a sample. The numbers of records and bytes are for each stretch of a partition.
const (
	samplePartitions = 16
	sampleStretches  = 8
	sampleRecords    = 2_000
	sampleBytes      = 256 << 10
	sampleTimeout    = 5 * time.Second
)

// SuffersFromMoves reports whether a definition splits a key that moves in a topic, unless its run regroups.
func (pl *Planner) SuffersFromMoves(d pipelines.Definition, topic string) bool {
	return pl.ReliesOnKey(d, topic) || pl.CannotRegroup(&d, topic)
}

// GrownSources returns the widths of the sources whose earlier growth matters to a definition, by topic.
func (pl *Planner) GrownSources(ctx context.Context, d pipelines.Definition) (map[string]settings.Width, error) {
	grown := map[string]settings.Width{}
	compiled, _ := pl.catalog.Compile(&d) // a definition that does not compile reads nothing
	for _, topic := range compiled.SourceTopics() {
		if topic == pl.Topics.DeviceLog || !pl.SuffersFromMoves(d, topic) {
			continue
		}

		switch info, err := pl.Log.Topic(ctx, topic); {
		case errors.Is(err, eventlog.ErrNoTopic):
			// Step 1 looks at the topic when the pipeline begins to read it.
		case err != nil:
			return nil, err
		case pl.ShowsGrowth(ctx, info):
			grown[topic] = catalog.WidthOf(info)
		}
	}
	return grown, nil
}

// StartAcross makes step 3 for a run that has no state yet, and whose source has grown earlier.
func (pl *Planner) StartAcross(course *settings.Course, d pipelines.Definition, topic string, width settings.Width) {
	if pl.CannotRegroup(&d, topic) {
		pl.noteSplitKeys(course, &d, topic)
	}
	pl.regroup(&course.Current, d, topic)
	pl.noteWidth(course, widening{topic: topic, width: width})
}

// ShowsGrowth reports whether some records of a topic were written when it had fewer partitions. It
// reports true if it cannot read them, because needless regrouping costs only time.
func (pl *Planner) ShowsGrowth(ctx context.Context, info eventlog.TopicInfo) bool {
	if info.Partitions < 2 {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	sample, err := pl.sampleKeys(ctx, info.Name)
	return err != nil || sample.showsGrowth(info.Partitions)
}

// keySample has the keys of some records, with their partitions.
type keySample struct {
	partitions map[string]int32
	hasMoved   bool // a key is in two partitions
}

func (s *keySample) add(key []byte, partition int32) {
	other, seen := s.partitions[string(key)]
	switch {
	case len(key) == 0:
		// A record without a key can be in any partition.
	case !seen:
		s.partitions[string(key)] = partition
	case other != partition:
		s.hasMoved = true
	}
}

// sampleKeys reads stretches of a topic's first and last partitions, which keys leave and reach. The oldest records
// alone could all be those of one key that has not moved.
func (pl *Planner) sampleKeys(ctx context.Context, topic string) (*keySample, error) {
	ranges, err := pl.Log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}

	partitions := slices.DeleteFunc(slices.Sorted(maps.Keys(ranges)), func(p int32) bool { return ranges[p].Start >= ranges[p].Stable })
	if n := len(partitions); n > samplePartitions {
		partitions = slices.Delete(partitions, samplePartitions/2, n-samplePartitions/2)
	}

	sample := &keySample{partitions: map[string]int32{}}
	for _, p := range partitions {
		if err := pl.samplePartition(ctx, sample, topic, p, ranges[p]); err != nil {
			return nil, err
		}
	}
	return sample, nil
}

// samplePartition reads stretches at even distances, from the partition's start to its last records.
func (pl *Planner) samplePartition(ctx context.Context, sample *keySample, topic string, p int32, all eventlog.Range) error {
	const lastRecords = 100

	gaps := pl.Log.Gaps(topic, p)
	distance := max(gaps.Count(all.Start, all.Stable)-lastRecords, 0) / (sampleStretches - 1)

	next := all.Start
	for stretch := range int64(sampleStretches) {
		from := max(next, gaps.Forward(all.Start, distance*stretch))
		records, bytes := 0, 0

		last, err := pl.Log.FirstMatch(ctx, topic, p, from, all.Stable, func(r *eventlog.Record) (enough bool) {
			sample.add(r.Key, p)
			next = r.Offset + 1
			records++
			bytes += len(r.Key) + len(r.Value)
			return records == sampleRecords || bytes >= sampleBytes
		})
		if err != nil || last == nil {
			return err
		}
	}
	return nil
}

// showsGrowth reports whether a sample of a topic with a number of partitions has a key that has moved, or will move.
func (s *keySample) showsGrowth(partitions int32) bool {
	switch {
	case s.hasMoved:
		// This holds for any partitioner.
		return true
	case s.fits(eventlog.Partition, partitions, partitions):
		// With few keys, another partitioner could fit fewer partitions by chance.
		return false
	}

	for _, partitionOf := range []partitioner{eventlog.Partition, partitionByCRC, partitionByFNV} {
		if !s.fits(partitionOf, partitions, partitions) && s.fits(partitionOf, 1, partitions) {
			return true
		}
	}
	return false
}

// fits reports whether each key is where a partitioner puts it for some number of partitions from least to most.
func (s *keySample) fits(partitionOf partitioner, least, most int32) bool {
	for text, partition := range s.partitions {
		key, n := []byte(text), max(least, partition+1)
		for n <= most && partitionOf(key, n) != partition {
			n++
		}
		if n > most {
			return false
		}
	}
	return true
}

// partitioner is how a Kafka client chooses the partition of a key.
type partitioner func(key []byte, partitions int32) int32

// partitionByCRC is the default of librdkafka, and so of Confluent's clients for Python, .NET and Go.
func partitionByCRC(key []byte, partitions int32) int32 {
	return int32(crc32.ChecksumIEEE(key) % uint32(partitions))
}

// partitionByFNV is the default of Sarama.
func partitionByFNV(key []byte, partitions int32) int32 {
	h := fnv.New32a()
	_, _ = h.Write(key) // never fails
	p := int32(h.Sum32()) % partitions
	return max(p, -p)
}
