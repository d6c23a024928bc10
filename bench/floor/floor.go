package floor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"unsafe"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// reading is what the benchmark's query needs of a record. The device is valid during a visit.
type reading struct {
	partition   int32
	device      string
	ts          int64
	temperature float64
}

// read visits all committed records that a topic has now, and returns their number. Each record must be
// a flat JSON object with the members deviceId, ts and temperature.
func read(ctx context.Context, seeds []string, topic string, visit func(*reading)) (records int64, err error) {
	cl, err := kgo.NewClient(
		kgo.SeedBrokers(seeds...), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), // a partition may end with a commit marker
		kgo.FetchMaxPartitionBytes(2<<20), kgo.FetchMaxBytes(16<<20),
	)
	if err != nil {
		return 0, err
	}
	defer cl.Close()
	var one reading
	ends, err := unreadEnds(ctx, kadm.NewClient(cl), topic)
	for len(ends) > 0 && err == nil {
		fetches := cl.PollFetches(ctx)
		err = fetches.Err()
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			end := ends[p.Partition]
			for _, r := range p.Records {
				if r.Offset < end && err == nil && !r.Attrs.IsControl() {
					if err = one.scan(r.Value); err != nil {
						err = fmt.Errorf("partition %d, offset %d: %w", r.Partition, r.Offset, err)
						break
					}
					one.partition, records = r.Partition, records+1
					visit(&one)
				}
				if r.Offset >= end-1 {
					delete(ends, p.Partition)
					break
				}
			}
		})
	}
	if err == nil && records == 0 {
		err = errors.New("the topic has no records")
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read topic %s: %w", topic, err)
	}
	return records, nil
}

// unreadEnds returns the last stable offsets of the partitions that have records.
func unreadEnds(ctx context.Context, admin *kadm.Client, topic string) (map[int32]int64, error) {
	starts, err := admin.ListStartOffsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	stable, err := admin.ListCommittedOffsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	ends := map[int32]int64{}
	for partition, end := range stable[topic] {
		if end.Offset > starts[topic][partition].Offset {
			ends[partition] = end.Offset
		}
	}
	return ends, stable.Error()
}

func (r *reading) scan(payload []byte) (err error) {
	found := 0
	for len(payload) > 0 && err == nil {
		var name, value string
		name, payload = token(payload)
		value, payload = token(payload)
		switch name {
		case "deviceId":
			r.device = value
			found++
		case "ts":
			r.ts, err = strconv.ParseInt(value, 10, 64)
			found++
		case "temperature":
			r.temperature, err = strconv.ParseFloat(value, 64)
			found++
		}
	}
	if err == nil && found != 3 {
		return errors.New("the record must have the members deviceId, ts and temperature")
	}
	return err
}

// token returns the next name or value of an object whose strings have no escapes, and the text
// after it.
func token(b []byte) (text string, rest []byte) {
	for len(b) > 0 && (b[0] == ' ' || b[0] == ',' || b[0] == '{' || b[0] == ':') {
		b = b[1:]
	}
	if len(b) == 0 || b[0] == '}' {
		return "", nil
	}
	if b[0] == '"' {
		n := bytes.IndexByte(b[1:], '"')
		if n < 0 {
			return "", nil
		}
		return unsafe.String(&b[1], n), b[n+2:]
	}
	n := 0
	for n < len(b) && b[n] != ',' && b[n] != '}' && b[n] != ' ' {
		n++
	}
	return unsafe.String(&b[0], n), b[n:]
}
