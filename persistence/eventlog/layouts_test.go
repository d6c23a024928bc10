package eventlog_test

import (
	"errors"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestPartitionOffsetsAgreeWithOffsets(t *testing.T) {
	u := newLog(t)
	topic, l := u.topic(t, "log", eventlog.TopicSpec{Partitions: 3}), u.open(t)
	l.Continue(topic, 1000)
	a, err := l.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	appendAll(t, a, &eventlog.Record{Topic: topic, Key: []byte("k"), Value: []byte("v")})
	all, err := l.Offsets(within(t), topic)
	if err != nil {
		t.Fatal(err)
	}
	for p, want := range all {
		if got, err := l.PartitionOffsets(within(t), topic, p); err != nil || got != want {
			t.Errorf("partition %d: got %v, %v, want %v", p, got, err, want)
		}
	}
	for _, name := range []string{topic, "missing"} {
		if _, err := l.PartitionOffsets(within(t), name, 3); !errors.Is(err, eventlog.ErrNoTopic) {
			t.Errorf("partition 3 of %s: %v", name, err)
		}
	}
}
