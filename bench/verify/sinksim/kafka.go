package sinksim

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

// copyTopic is the topic that the Kafka sink writes. Its number of partitions differs from that of the
// source, so that the transactions of several writers meet in each partition.
const copyTopic, copyPartitions = "copy", 4

// otherKafka is the destination of the Kafka sink: a "gemello log" process that is not the hub's log.
type otherKafka struct {
	o       *verify.Options
	address string
	process *child.Process // nil while the log is down
	log     *eventlog.Log
}

func startOtherKafka(ctx context.Context, o *verify.Options) (*otherKafka, error) {
	k := &otherKafka{o: o, address: verify.Loopback(2) + ":0"}
	err := k.start(ctx)
	if err == nil {
		k.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: []string{k.address}})
	}
	if err == nil {
		err = k.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: copyTopic, Partitions: copyPartitions})
	}
	if err != nil {
		k.close()
		return nil, fmt.Errorf("cannot start the destination of the Kafka sink: %w", err)
	}
	return k, nil
}

// start starts the log at its previous address, unless the log is running.
func (k *otherKafka) start(ctx context.Context) (err error) {
	if k.process == nil {
		ctx, cancel := context.WithTimeout(ctx, simhub.Timeout)
		defer cancel()
		k.process, k.address, err = child.StartLog(ctx, verify.ProcessOptions(k.o, "other-kafka"), k.o.Binary,
			"--data", filepath.Join(k.o.Dir, "other-kafka"), "--listen", k.address, "--log-level", "info")
	}
	return err
}

func (k *otherKafka) kill() {
	if k.process != nil {
		k.process.Kill()
		k.process = nil
	}
}

func (k *otherKafka) close() {
	if k.log != nil {
		k.log.Close()
	}
	k.kill()
}

func (k *otherKafka) sink(topic string) definition.Sink {
	return definition.Sink{Name: "kafka", Topic: topic, Kafka: k.address, KafkaTopic: copyTopic, Format: definition.FormatConnectJSON}
}

// rows returns what a read_committed consumer sees, and describes the rows that are misplaced.
func (k *otherKafka) rows(ctx context.Context) (rows []row, misplaced []string, err error) {
	type envelope struct{ Payload row }
	last := map[string]int64{} // the IDs of a device's rows grow
	_, err = readTopic(ctx, k.log, copyTopic, func(e *envelope, record *eventlog.Record) {
		r, key := e.Payload, struct{ Payload string }{}
		if json.Unmarshal(record.Key, &key) != nil || record.Partition != eventlog.Partition([]byte(key.Payload), copyPartitions) {
			misplaced = append(misplaced, fmt.Sprintf("%s with the key %s in partition %d", r, record.Key, record.Partition))
		} else if r.ID < last[r.DeviceID] {
			misplaced = append(misplaced, fmt.Sprintf("%s after row %d", r, last[r.DeviceID]))
		}
		rows, last[r.DeviceID] = append(rows, r), r.ID
	})
	return rows, misplaced, err
}

// judge compares the copy with the rows of the source.
func (k *otherKafka) judge(ctx context.Context, v *Verdict, want []row) error {
	got, misplaced, err := k.rows(ctx)
	v.compare("Kafka topic "+copyTopic, texts(want), texts(got))
	v.compare("Kafka topic "+copyTopic, nil, misplaced)
	return err
}
