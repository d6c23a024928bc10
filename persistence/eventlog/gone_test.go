package eventlog_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/eventlog"
)

// admin does to a log what others may do to it.
func (u *underTest) admin(t *testing.T) *kadm.Client {
	t.Helper()
	cl, err := kadm.NewOptClient(kgo.SeedBrokers(u.seed))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

func TestTopicDeletedUnderATermIsItsSinkError(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	everyLog(t, func(t *testing.T, u *underTest) {
		out, kept := u.topic(t, "out", eventlog.TopicSpec{}), u.topic(t, "kept", eventlog.TopicSpec{})
		term := u.term(t, "core")
		slab := []eventlog.Record{record(kept, 0, "a", "1"), record(out, 0, "a", "1")}
		if err := term.Commit(within(t), slab); err != nil {
			t.Fatal(err)
		}
		if _, err := u.admin(t).DeleteTopic(within(t), out); err != nil {
			t.Fatal(err)
		}
		err := term.Commit(within(t), slab)
		if sink, ok := errors.AsType[*eventlog.SinkError](err); !ok || sink.Topic != out {
			t.Fatalf("got %v (%v), want a SinkError of %s", err, eventlog.Classify(err), out)
		}
		if err := u.term(t, "core").Commit(within(t), slab[:1]); err != nil {
			t.Error(err)
		}
	})
}

func TestTopicDeletedUnderAReaderStopsIt(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		appendAll(t, u.appender(t, eventlog.AppenderOptions{}), &eventlog.Record{Topic: topic})
		r := u.reader(t, eventlog.ReaderOptions{})
		r.Assign(topic, 0, 0)
		poll(t, r, topic, 0, 0, 1)
		if _, err := u.admin(t).DeleteTopic(within(t), topic); err != nil {
			t.Fatal(err)
		}
		batches, err := r.Poll(within(t))
		if err != nil || len(batches) != 1 || !errors.Is(batches[0].Err, eventlog.ErrNoTopic) {
			t.Errorf("got %+v, %v", batches, err)
		}
	})
}

// The reader may give the topic up before it is back. It must not wait at the end of the shorter topic.
func TestAReaderStopsAtAnOffsetThatItsLateTopicLacks(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	everyLog(t, func(t *testing.T, u *underTest) {
		r := u.reader(t, eventlog.ReaderOptions{})
		r.Assign(u.prefix+".late", 0, 5)

		whileMissing, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		batches, err := r.Poll(whileMissing)

		u.topic(t, "late", eventlog.TopicSpec{})
		if len(batches) == 0 {
			batches, err = r.Poll(within(t))
		}

		if err != nil || len(batches) != 1 {
			t.Fatalf("got %+v, %v", batches, err)
		}
		if stop := batches[0].Err; !errors.Is(stop, eventlog.ErrOffsetOutOfRange) && !errors.Is(stop, eventlog.ErrNoTopic) {
			t.Errorf("the partition stopped with %v", stop)
		}
	})
}

func TestABatchHasTheIDOfItsTopic(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		appendAll(t, u.appender(t, eventlog.AppenderOptions{}), &eventlog.Record{Topic: topic})
		info, err := u.Topic(within(t), topic)
		if err != nil || info.ID == [16]byte{} {
			t.Fatalf("the topic is %+v, %v", info, err)
		}
		for _, o := range []eventlog.ReaderOptions{{}, {Packed: true, Backlog: true}} {
			r := u.reader(t, o)
			r.Assign(topic, 0, 0)
			if batches, err := r.Poll(within(t)); err != nil || batches[0].TopicID != info.ID {
				t.Errorf("with %+v: got %+v, %v; want the ID %v", o, batches, err, info.ID)
			}
		}
	})
}

func TestRetentionPassingAReaderStopsIt(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "log", eventlog.TopicSpec{})
		a := u.appender(t, eventlog.AppenderOptions{})
		for range 5 {
			appendAll(t, a, &eventlog.Record{Topic: topic, Key: []byte("k")})
		}
		var os kadm.Offsets
		os.AddOffset(topic, 0, 3, -1)
		if _, err := u.admin(t).DeleteRecords(within(t), os); err != nil {
			t.Fatal(err)
		}
		ranges, err := u.Offsets(within(t), topic)
		if err != nil || ranges[0] != (eventlog.Range{Start: 3, Stable: 5, High: 5}) {
			t.Fatalf("range is %+v, %v", ranges, err)
		}
		r := u.reader(t, eventlog.ReaderOptions{})
		r.Assign(topic, 0, 1)
		batches, err := r.Poll(within(t))
		if err != nil || len(batches) != 1 || !errors.Is(batches[0].Err, eventlog.ErrOffsetOutOfRange) {
			t.Errorf("reader: got %+v, %v", batches, err)
		}
		none := func(*eventlog.Record) error { return nil }
		if err := u.ReadRange(within(t), topic, 0, 1, 5, none); !errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			t.Errorf("range: got %v", err)
		}
		if got, ok, err := u.LastByKey(within(t), topic, 0, []byte("k")); err != nil || !ok || got.Offset != 4 {
			t.Errorf("last: got %v, %v, %v", got, ok, err)
		}
	})
}

func TestDeletedTopicsAreGoneAndMissingOnesArePassedOver(t *testing.T) {
	everyLog(t, func(t *testing.T, u *underTest) {
		topic, kept := u.topic(t, "out", eventlog.TopicSpec{FlushMessages: 1}), u.topic(t, "kept", eventlog.TopicSpec{})
		if err := u.DeleteTopics(within(t), topic, u.prefix+".never-was"); err != nil {
			t.Fatal(err)
		}
		if _, err := u.Topic(within(t), topic); !errors.Is(err, eventlog.ErrNoTopic) {
			t.Errorf("got %v", err)
		}
		if _, err := u.Topic(within(t), kept); err != nil {
			t.Error(err)
		}
	})
}
