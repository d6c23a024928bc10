package node

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/hub/hubtest"
)

func (r *poolRig) kafkaAs(user string, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(r.Info.Kafka[0]), kgo.SASL(scram.Auth{User: user, Pass: r.secrets[user]}.AsSha256Mechanism()))...)
	if err != nil {
		r.T.Fatal(err)
	}
	r.T.Cleanup(client.Close)
	return client
}

// produceAs writes n records, each with a text of a size.
func (r *poolRig) produceAs(user, topic string, n, size int) {
	ctx, cancel := context.WithTimeout(r.T.Context(), hubtest.Patience)
	defer cancel()
	client := r.kafkaAs(user, kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range n {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(`{"text":"` + strings.Repeat("x", size) + `"}`)}).FirstErr(); err != nil {
			r.T.Fatalf("%s cannot produce: %v", user, err)
		}
	}
}

// othersUseKafka has a user and an admin produce a large record, and consume in a group.
func othersUseKafka(r *poolRig) {
	for _, user := range []string{"bob", "root"} {
		r.produceAs(user, "large", 1, 500_000)
		ctx, cancel := context.WithTimeout(r.T.Context(), hubtest.Patience)
		fetches := r.kafkaAs(user, kgo.ConsumeTopics("small"), kgo.ConsumerGroup(user+"-"+r.T.Name())).PollFetches(ctx)
		cancel()
		if fetches.NumRecords() != 1 || !r.holds("kafka-fetch-sessions", user) {
			r.T.Errorf("%s got %d records, want one record in a fetch session: %v", user, fetches.NumRecords(), fetches.Err())
		}
	}
}

// kafkaFrame encodes a request from strings and fixed-size numbers. An int takes 32 bits.
func kafkaFrame(key, version int16, fields ...any) []byte {
	b := make([]byte, 4)
	for _, field := range append([]any{key, version, 1, "greedy"}, fields...) {
		switch v := field.(type) {
		case string:
			b = append(binary.BigEndian.AppendUint16(b, uint16(len(v))), v...)
		case int:
			b = binary.BigEndian.AppendUint32(b, uint32(v))
		default:
			b, _ = binary.Append(b, binary.BigEndian, v)
		}
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

// fetchFrame encodes a Fetch request that opens a session for the first partitions of a topic.
func fetchFrame(topic string, partitions int) []byte {
	const replica, wait, minBytes, maxBytes, session, epoch, topics, forgotten = -1, 0, 1, 50 << 20, 0, 0, 1, 0
	fields := []any{replica, wait, minBytes, maxBytes, int8(0), session, epoch, topics, topic, partitions}
	for p := range partitions {
		fields = append(fields, p, int64(0), int64(0), maxBytes)
	}
	return kafkaFrame(1, 7, append(fields, forgotten)...)
}

// kafkaPoolCases have a local client without credentials as the greedy caller.
func kafkaPoolCases() []poolCase {
	return []poolCase{
		{pool: "kafka-requests", served: othersUseKafka, greedy: func(r *poolRig) {
			produce := kafkaFrame(0, 7, make([]byte, 16<<20))
			r.sendAndStall(40, r.Info.Kafka[0], nil, produce[:len(produce)-1])
		}},
		{pool: "kafka-fetches", served: othersUseKafka, greedy: func(r *poolRig) {
			r.sendAndStall(20, r.Info.Kafka[0], nil, []byte(strings.Repeat(string(fetchFrame("large", 1)), 16)))
		}},
		{pool: "kafka-fetch-sessions", served: othersUseKafka, greedy: func(r *poolRig) {
			r.sendAndStall(32, r.Info.Kafka[0], nil, fetchFrame("small", 4096))
		}},
		{pool: "kafka-group-members", served: othersUseKafka, greedy: func(r *poolRig) {
			const timeout, size = 1_800_000, 900_000
			for i := range 24 {
				join := kafkaFrame(11, 1, fmt.Sprint("greedy-", i), timeout, timeout, "", "app", 1, "range", size, make([]byte, size))
				r.sendAndStall(1, r.Info.Kafka[0], nil, join)
			}
		}},
		{pool: "kafka-groups", testedBy: "persistence/logserver/group.TestGroupsAreShared"},
		{pool: "kafka-offsets", testedBy: "persistence/logserver.TestCommittedOffsetsAreShared"},
		{pool: "kafka-transactional-ids", testedBy: "persistence/logserver.TestTransactionalIDsAreShared"},
		{pool: "kafka-connections", testedBy: "persistence/logserver.TestConnectionsAreShared"},
	}
}
