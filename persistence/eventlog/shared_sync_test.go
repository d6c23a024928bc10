package eventlog_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// waiting returns the same log with a short wait for shared syncs.
func (u *underTest) waiting(t *testing.T, direct bool) *underTest {
	o := eventlog.Options{Seeds: []string{u.seed}, SyncWait: 5 * time.Millisecond}
	if direct {
		o.Broker = u.server
	}
	return &underTest{Log: u.connect(t, o), seed: u.seed, prefix: u.prefix, server: u.server}
}

func everyWaitingLog(t *testing.T, test func(*testing.T, *underTest)) {
	t.Run("client", func(t *testing.T) { test(t, newLog(t).waiting(t, false)) })
	if kafka == "" {
		t.Run("direct", func(t *testing.T) { test(t, newLog(t).waiting(t, true)) })
	}
}

// Records that are held for a shared sync are written without any further call, and a record that
// cannot wait does not overtake them.
func TestHeldRecordsAreWrittenInOrder(t *testing.T) {
	everyWaitingLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "in", eventlog.TopicSpec{Partitions: 4})
		a := u.appender(t, eventlog.AppenderOptions{CanWait: func(r *eventlog.Record) bool { return len(r.Value) > 0 }})
		ctx := within(t)
		var devices int
		send := func(done *sync.WaitGroup, key, value string) *eventlog.Record {
			r := &eventlog.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}
			done.Add(1)
			a.Append(ctx, r, func(_ *eventlog.Record, err error) {
				if err != nil {
					t.Error(err)
				}
				done.Done()
			})
			return r
		}
		for held := 0; held < 6; {
			if ctx.Err() != nil {
				t.Fatalf("records were held only %d times", held)
			}
			var done sync.WaitGroup
			// Each record has a new key, so that no sender seems to wait for its acknowledgements.
			for range 20 {
				devices++
				send(&done, fmt.Sprint(devices), "message")
			}
			first := send(&done, fmt.Sprint(devices), "message")
			if !a.HeldUntil().IsZero() {
				held++
			}
			if held%2 == 0 {
				done.Wait()
				continue
			}
			second := send(&done, fmt.Sprint(devices), "")
			if done.Wait(); second.Offset != first.Offset+1 {
				t.Fatalf("the urgent record has the offset %d, and the record before it %d", second.Offset, first.Offset)
			}
		}
	})
}

func TestACommitThatSharesASyncNeedsNoOtherWrite(t *testing.T) {
	everyWaitingLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "out", eventlog.TopicSpec{})
		term := u.term(t, "a")
		for _, value := range []string{"1", "2"} {
			if err := term.Commit(eventlog.WithSharedSync(within(t)), []eventlog.Record{record(topic, 0, "k", value)}); err != nil {
				t.Fatal(err)
			}
		}
		if got := u.committed(t, topic, 0, 0); got != "0:k=1 2:k=2" {
			t.Errorf("the topic holds %q", got)
		}
	})
}
