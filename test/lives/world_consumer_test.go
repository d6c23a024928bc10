//go:build lives

package lives

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func (l *life) newConsumer(topic string, option kgo.Opt) *kgo.Client {
	login := l.logCredentials()
	client, err := kgo.NewClient(option, kgo.SeedBrokers(l.kafkaAddress()), kgo.Dialer(l.outside.DialContext),
		kgo.SASL(scram.Auth{User: login.User, Pass: login.Password}.AsSha256Mechanism()),
		kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableClientMetrics())
	l.check(err)
	return client
}

// awaitCommit returns at the moment when a topic gets its next record, or after a few seconds without one.
func (l *life) awaitCommit(topic string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	client := l.newConsumer(topic, kgo.ConsumeResetOffset(kgo.NewOffset().AfterMilli(time.Now().UnixMilli())))
	client.PollFetches(ctx)
	go client.Close() // which would take a moment
}

// consume returns the committed records that a topic has now, as any Kafka client reads them.
func (l *life) consume(topic string) (records []*kgo.Record) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	// Only the marker of the last transaction shows that a partition has been read to its end.
	client := l.newConsumer(topic, kgo.KeepControlRecords())
	defer client.Close()

	starts, err := kadm.NewClient(client).ListStartOffsets(ctx, topic)
	l.check(errors.Join(err, starts.Error()))
	ends, err := kadm.NewClient(client).ListCommittedOffsets(ctx, topic)
	l.check(errors.Join(err, ends.Error()))

	unread := map[int32]bool{}
	for partition, end := range ends[topic] {
		if starts[topic][partition].Offset < end.Offset {
			unread[partition] = true
		}
	}

	for len(unread) > 0 {
		fetches := client.PollFetches(ctx)
		l.check(fetches.Err())

		for _, r := range fetches.Records() {
			if !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Offset+1 >= ends[topic][r.Partition].Offset {
				delete(unread, r.Partition)
			}
		}
	}
	return records
}
