package cmdtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// numberedTopic is a topic whose rows are numbered from 0, and are spread over its partitions.
type numberedTopic struct {
	name       string
	partitions int
	seeds      []string
	produce    func(...*kgo.Record) error
	next       int
}

func NewNumberedTopic(t *testing.T, seeds []string, name string, partitions int) *numberedTopic {
	t.Helper()
	nt := OpenNumberedTopic(t, seeds, name, partitions)
	if _, err := kadm.NewClient(kafkaClient(t, seeds)).CreateTopic(t.Context(), int32(partitions), 1, nil, name); err != nil {
		t.Fatal(err)
	}
	return nt
}

func OpenNumberedTopic(t *testing.T, seeds []string, name string, partitions int) *numberedTopic {
	t.Helper()
	client := kafkaClient(t, seeds)
	produce := func(records ...*kgo.Record) error { return client.ProduceSync(t.Context(), records...).FirstErr() }
	return &numberedTopic{name: name, partitions: partitions, seeds: seeds, produce: produce}
}

func kafkaClient(t *testing.T, seeds []string) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// DeleteBefore deletes the first rows of partition 0, as retention would.
func (nt *numberedTopic) DeleteBefore(t *testing.T, offset int64) {
	t.Helper()
	var passed kadm.Offsets
	passed.AddOffset(nt.name, 0, offset, -1)
	if deleted, err := kadm.NewClient(kafkaClient(t, nt.seeds)).DeleteRecords(t.Context(), passed); err != nil || deleted.Error() != nil {
		t.Fatal(err, deleted.Error())
	}
}

// Write appends rows whose timestamps are age in the past.
func (nt *numberedTopic) Write(t *testing.T, count int, age time.Duration) {
	t.Helper()
	var records []*kgo.Record
	for range count {
		records = append(records, &kgo.Record{
			Topic: nt.name, Partition: int32(nt.next % nt.partitions), Value: fmt.Appendf(nil, `{"row":%d}`, nt.next), Timestamp: time.Now().Add(-age),
		})
		nt.next++
	}
	if err := nt.produce(records...); err != nil {
		t.Fatal(err)
	}
}

// StartSharedLog runs a log that has nothing to do with a node, and a client of it.
func StartSharedLog(t *testing.T) (addr string, log *eventlog.Log) {
	t.Helper()
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	return server.Addr(), log
}
