package scale

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/eventlog"
)

// topicEnds are the end offsets of the hub's topics at one moment.
type topicEnds struct {
	at      time.Time
	offsets kadm.ListedOffsets
}

// growth is what was appended to a topic.
type growth struct {
	records int64 // without transaction markers
	bytes   int64 // of keys, values and headers, before compression
	offsets int64 // also counts markers, and records that compaction has already removed
}

// topicEnds returns no offsets if the address of the log is not known.
func (r *run) topicEnds(ctx context.Context) (topicEnds, error) {
	if len(r.Kafka) == 0 {
		return topicEnds{}, nil
	}
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(r.Kafka...))
	if err != nil {
		return topicEnds{}, err
	}
	defer admin.Close()
	offsets, err := admin.ListEndOffsets(ctx)
	if err == nil {
		maps.DeleteFunc(offsets, func(topic string, _ map[int32]kadm.ListedOffset) bool {
			return !strings.HasPrefix(topic, r.name+".") && topic != r.resultTopic()
		})
		err = offsets.Error()
	}
	if err != nil {
		return topicEnds{}, fmt.Errorf("cannot read the offsets of the hub's topics without TLS or a password: %w", err)
	}
	return topicEnds{time.Now(), offsets}, nil
}

// reportTopics prints the growth of each topic that has grown, and of all topics together.
func (r *run) reportTopics(ctx context.Context) error {
	if len(r.Kafka) == 0 {
		fmt.Fprintln(r.out, "# the growth of the topics was not measured; set --kafka to the address of the hub's log")
		return nil
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: r.Kafka, ClientID: "gemello-bench"})
	if err != nil {
		return err
	}
	defer log.Close()
	var all growth
	for _, topic := range slices.Sorted(maps.Keys(r.to.offsets)) {
		g, err := readGrowth(ctx, log, topic, r.from.offsets[topic], r.to.offsets[topic])
		if err != nil {
			return fmt.Errorf("cannot count the new records of the topic %s: %w", topic, err)
		}
		if g.offsets > 0 {
			r.reportGrowth(topic[len(r.name)+1:], g)
		}
		all = growth{all.records + g.records, all.bytes + g.bytes, all.offsets + g.offsets}
	}
	if _, visible := r.to.offsets[r.name+".state"]; !visible {
		fmt.Fprintln(r.out, "# the log hides the hub's internal topics, which only log-records/s includes; to measure each of them, use --separate-log")
		return nil
	}
	r.reportGrowth("all", all)
	return nil
}

func (r *run) reportGrowth(topic string, g growth) {
	elapsed := r.to.at.Sub(r.from.at)
	metrics := []any{float64(g.records) / elapsed.Seconds(), "records/s", float64(g.offsets) / elapsed.Seconds(), "offsets/s", float64(g.bytes) / elapsed.Seconds(), "B/s"}
	if deviceHours := r.connected() * elapsed.Hours(); deviceHours > 0 {
		metrics = append(metrics, float64(g.records)/deviceHours, "records/device-hour", float64(g.bytes)/deviceHours, "B/device-hour")
	}
	r.report("Topic/name="+topic, g.records, metrics...)
}

// readGrowth reads the records between two sets of offsets. Subtracting the offsets would not be
// enough, because transaction markers have offsets too.
func readGrowth(ctx context.Context, log *eventlog.Log, topic string, from, to map[int32]kadm.ListedOffset) (g growth, err error) {
	reader, err := log.NewReader(eventlog.ReaderOptions{ReadUncommitted: true, MaxWait: 50 * time.Millisecond})
	if err != nil {
		return g, err
	}
	defer reader.Close()
	ends := map[int32]int64{} // of the partitions that have more to read
	for partition, end := range to {
		if start := from[partition].Offset; start < end.Offset {
			reader.Assign(topic, partition, start)
			ends[partition] = end.Offset
			g.offsets += end.Offset - start
		}
	}
	for len(ends) > 0 {
		polling, cancel := context.WithTimeout(ctx, patience)
		batches, err := reader.Poll(polling)
		cancel()
		if err != nil {
			return g, err
		}
		for _, b := range batches {
			if b.Err != nil {
				return g, b.Err
			}
			g.add(b.Records, ends[b.Partition])
			if b.Next >= ends[b.Partition] {
				delete(ends, b.Partition)
			}
		}
	}
	return g, nil
}

// add counts the records before the offset end.
func (g *growth) add(records []*eventlog.Record, end int64) {
	for _, record := range records {
		if record.Offset >= end {
			return
		}
		g.records++
		g.bytes += int64(len(record.Key) + len(record.Value))
		for _, h := range record.Headers {
			g.bytes += int64(len(h.Key) + len(h.Value))
		}
	}
}
