package eventlog_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/eventlog"
)

// everyWaitingLog runs a test with logs that have a short wait for shared syncs. held returns the
// number of records that were held so far.
func everyWaitingLog(t *testing.T, test func(t *testing.T, u *underTest, held func() float64)) {
	for _, kind := range []string{"client", "direct"} {
		if kind == "direct" && kafka != "" {
			continue
		}
		t.Run(kind, func(t *testing.T) {
			u, metrics := newLog(t), prometheus.NewRegistry()
			o := eventlog.Options{Seeds: []string{u.seed}, SyncWait: 5 * time.Millisecond, Registerer: metrics}
			if kind == "direct" {
				o.Server = u.server
			}
			u.Log = u.connect(t, o)
			test(t, u, func() float64 {
				families, err := metrics.Gather()
				for _, f := range families {
					if f.GetName() == "gemello_eventlog_append_held_total" {
						return f.GetMetric()[0].GetCounter().GetValue()
					}
				}
				t.Fatalf("the metric is missing: %v", err)
				return 0
			})
		})
	}
}

// Records that are held for a shared sync are written without any further call, and a record that
// cannot wait does not overtake them.
func TestHeldRecordsAreWrittenInOrder(t *testing.T) {
	t.Parallel()
	everyWaitingLog(t, func(t *testing.T, u *underTest, held func() float64) {
		topic := u.topic(t, "in", eventlog.TopicSpec{Partitions: 4})
		a := u.appender(t, eventlog.AppenderOptions{CanWait: func(r *eventlog.Record) bool { return len(r.Value) > 0 }})
		ctx := within(t)
		var sent []*eventlog.Record
		var done sync.WaitGroup
		send := func(device int, value string) {
			r := &eventlog.Record{Topic: topic, Key: fmt.Append(nil, device), Value: []byte(value)}
			sent = append(sent, r)
			done.Add(1)
			a.Append(ctx, r, func(_ *eventlog.Record, err error) {
				if err != nil {
					t.Error(err)
				}
				done.Done()
			})
		}
		// The devices send without waiting for acknowledgements, until the last record is a held one.
		for device, count := 0, 0.0; count < 50; device++ {
			if ctx.Err() != nil {
				t.Fatalf("only %v records were held", count)
			}
			before := count
			send(device, "message")
			if count = held(); count > before && int(count)%10 == 5 {
				send(device, "")
			}
		}
		done.Wait()
		next := map[int32]int64{}
		for i, r := range sent {
			if r.Offset != next[r.Partition] {
				t.Fatalf("record %d has the offset %d in partition %d, want %d", i, r.Offset, r.Partition, next[r.Partition])
			}
			next[r.Partition]++
		}
	})
}

func TestACommitThatSharesASyncNeedsNoOtherWrite(t *testing.T) {
	everyWaitingLog(t, func(t *testing.T, u *underTest, _ func() float64) {
		topic := u.topic(t, "out", eventlog.TopicSpec{})
		term := u.term(t, "a")
		for _, value := range []string{"1", "2"} {
			if err := term.Commit(eventlog.WithSharedSync(within(t), 0), []eventlog.Record{record(topic, 0, "k", value)}); err != nil {
				t.Fatal(err)
			}
		}
		if got := u.committed(t, topic, 0, 0); got != "0:k=1 2:k=2" {
			t.Errorf("the topic holds %q", got)
		}
	})
}
