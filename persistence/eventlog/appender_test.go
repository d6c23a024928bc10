package eventlog_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestAppendedRecordIsOnTheLogWhenDone(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{})
		r := &eventlog.Record{Topic: topic, Key: []byte("d"), Value: []byte("1"), Headers: []eventlog.Header{{Key: "kind", Value: []byte("telemetry")}}}
		appendAll(t, a, r)
		if got, want := u.committed(t, topic, 0, 0), "0:d=1"; got != want || r.Offset != 0 {
			t.Errorf("got %q at %d, want %q", got, r.Offset, want)
		}
	})
}

func TestTimestampsOfAnAppenderNeverFall(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{})
		past := time.UnixMilli(1_700_000_000_000)
		records := []*eventlog.Record{{Topic: topic}, {Topic: topic}, {Topic: topic, Timestamp: past}, {Topic: topic}}
		appendAll(t, a, records...)
		if records[1].Timestamp.Before(records[0].Timestamp) || records[3].Timestamp.Before(records[1].Timestamp) {
			t.Errorf("stamps fell: %v", records)
		}
		if !records[2].Timestamp.Equal(past) {
			t.Errorf("the sender's timestamp became %v", records[2].Timestamp)
		}
	})
}

func TestAppendBlocksAboveItsLimitsAndFailsOnlyTheOneThatGaveUp(t *testing.T) {
	t.Parallel()
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		for name, o := range map[string]eventlog.AppenderOptions{
			"records": {MaxRecords: 2, Linger: time.Minute},
			"bytes":   {MaxBytes: 200, MaxRecords: 200, Linger: time.Minute},
		} {
			t.Run(name, func(t *testing.T) {
				a := u.appender(t, o)
				done := make(chan error, 2)
				value := []byte(strings.Repeat("x", 100))
				for range 2 {
					a.Append(within(t), &eventlog.Record{Topic: topic, Value: value}, func(_ *eventlog.Record, err error) { done <- err })
				}
				ctx, cancel := context.WithCancel(within(t))
				refused := make(chan error, 1)
				go a.Append(ctx, &eventlog.Record{Topic: topic, Value: value}, func(_ *eventlog.Record, err error) { refused <- err })
				select {
				case err := <-refused:
					t.Fatalf("the third record was not held back: %v", err)
				case err := <-done:
					t.Fatalf("a lingering record was sent: %v", err)
				case <-time.After(50 * time.Millisecond):
				}
				cancel()
				if err := <-refused; !errors.Is(err, context.Canceled) {
					t.Errorf("the one that gave up got %v", err)
				}
				if err := a.Flush(within(t)); err != nil {
					t.Fatal(err)
				}
				for range 2 {
					if err := <-done; err != nil {
						t.Errorf("the ones before got %v", err)
					}
				}
				a.Append(within(t), &eventlog.Record{Topic: topic, Value: value}, func(_ *eventlog.Record, err error) { done <- err })
				if err := a.Flush(within(t)); err != nil {
					t.Fatal(err)
				}
				if err := <-done; err != nil {
					t.Errorf("room was not given back: %v", err)
				}
			})
		}
	})
}

func TestAppendToAMissingTopicIsASinkError(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	everyLog(t, func(t *testing.T, u *underTest) {
		a := u.appender(t, eventlog.AppenderOptions{})
		done := make(chan error, 1)
		topic := u.prefix + ".missing"
		a.Append(within(t), &eventlog.Record{Topic: topic}, func(_ *eventlog.Record, err error) { done <- err })
		err := <-done
		if sink, ok := errors.AsType[*eventlog.SinkError](err); !ok || sink.Topic != topic {
			t.Errorf("got %v", err)
		}
	})
}

func TestAppendAfterCloseIsErrClosed(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{})
		a.Close()
		done := make(chan error, 1)
		a.Append(within(t), &eventlog.Record{Topic: topic}, func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; !errors.Is(err, eventlog.ErrClosed) {
			t.Errorf("got %v", err)
		}
	})
}

func TestCloseFailsWhatIsNotAcknowledged(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{Linger: time.Minute})
		done := make(chan error, 1)
		a.Append(within(t), &eventlog.Record{Topic: topic}, func(_ *eventlog.Record, err error) { done <- err })
		a.Close()
		if err := <-done; !errors.Is(err, eventlog.ErrClosed) {
			t.Errorf("got %v", err)
		}
	})
}

// Records that are appended together go over several batches, between others, and stay in order.
func TestRecordsAppendedTogetherStayInOrder(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{MaxBatchBytes: 600})
		const calls, each = 5, 40
		done := make(chan error, calls)
		singles := make([]*eventlog.Record, calls)
		want := make([]string, 0, calls*(each+1))
		for c := range calls {
			all := make([]eventlog.Record, each)
			for i := range all {
				value := fmt.Sprintf("%d.%d", c, i)
				all[i] = eventlog.Record{Topic: topic, Key: []byte("d"), Value: []byte(value)}
				want = append(want, fmt.Sprintf("%d:d=%s", len(want), value))
			}
			a.AppendAll(within(t), all, func(err error) { done <- err })
			singles[c] = &eventlog.Record{Topic: topic, Key: []byte("d"), Value: []byte("single")}
			a.Append(within(t), singles[c], func(*eventlog.Record, error) {})
			want = append(want, fmt.Sprintf("%d:d=single", len(want)))
		}
		for range calls {
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		if err := a.Flush(within(t)); err != nil {
			t.Fatal(err)
		}
		if got := u.committed(t, topic, 0, 0); got != strings.Join(want, " ") {
			t.Errorf("got %s, want %s", got, want)
		}
		for c, r := range singles {
			if r.Offset != int64((c+1)*(each+1)-1) {
				t.Errorf("single %d has offset %d", c, r.Offset)
			}
		}
		a.AppendAll(within(t), nil, func(err error) { done <- err })
		if err := <-done; err != nil {
			t.Errorf("nothing: %v", err)
		}
		large := []eventlog.Record{{Topic: topic, Value: []byte("small")}, {Topic: topic, Value: make([]byte, 700)}}
		a.AppendAll(within(t), large, func(err error) { done <- err })
		if err := <-done; err == nil {
			t.Error("a record larger than a batch was taken")
		}
	})
}
