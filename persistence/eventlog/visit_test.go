package eventlog_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/eventlog"
)

// The range has compressed batches of many sizes, and takes several fetches.
func TestARangeHasTheSameRecordsWhetherItsMemoryIsReusedOrNot(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		name := u.topic(t, "range", eventlog.TopicSpec{})
		producer, err := kgo.NewClient(kgo.SeedBrokers(u.seed), kgo.ProducerBatchCompression(kgo.SnappyCompression()))
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		random := rand.New(rand.NewPCG(1, 2))
		var want []string
		for range 20 {
			var records []*eventlog.Record
			for range 1 + random.IntN(60) {
				var value []byte
				for range random.IntN(200) {
					value = fmt.Appendf(value, `{"reading":%d}`, random.Uint64())
				}
				r := record(name, 0, fmt.Sprint("key", len(want)), string(value))
				r.Offset = int64(len(want))
				records, want = append(records, &r), append(want, word(&r))
			}
			if err := producer.ProduceSync(within(t), records...).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		topic, err := u.Topic(within(t), name)
		if err != nil {
			t.Fatal(err)
		}
		from, to := int64(3), int64(len(want)-2)

		var skimmed []string
		err = u.SkimRange(within(t), topic, 0, from, to, func(r *eventlog.Record) error {
			skimmed = append(skimmed, word(r))
			return nil
		})
		if err != nil || !slices.Equal(skimmed, want[from:to]) {
			t.Errorf("SkimRange gives %d records, %v; they differ from the %d that were written", len(skimmed), err, to-from)
		}

		var kept []eventlog.Record
		err = u.VisitRange(within(t), topic, 0, from, to, func(r *eventlog.Record) error {
			kept = append(kept, *r)
			return nil
		})
		same := func(r eventlog.Record, written string) bool { return word(&r) == written }
		if err != nil || !slices.EqualFunc(kept, want[from:to], same) {
			t.Errorf("VisitRange gives %d records, %v; their bytes have changed after the visit", len(kept), err)
		}
	})
}
