package logserver

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

func TestBatchesOfTheSameProcessAreReadByClients(t *testing.T) {
	s := start(t, Options{})
	createTopic(t, s, "events", 2)
	cl := client(t, s, kgo.ConsumeTopics("events"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if topic, err := s.Writable("events"); topic.Partitions != 2 || err != nil {
		t.Fatalf("%d partitions, %v", topic.Partitions, err)
	}
	id, epoch, err := s.NewProducer(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	var w batch.Builder
	w.Add(1_700_000_000_000, []byte("k"), []byte("v"), nil)
	entry := Append{Batch: w.Seal(batch.Producer{ID: id, Epoch: epoch})}
	entry.Topic, entry.Partition = "events", 1
	for range 2 { // the second time it is a repetition
		done := make(chan []Appended, 1)
		s.Write([]Append{entry}, WriteOptions{}, func(r []Appended) { done <- r })
		if r := <-done; r[0].Err != nil || r[0].Base != 0 {
			t.Fatalf("%+v", r[0])
		}
	}
	got := cl.PollFetches(bounded(t)).Records()
	if len(got) != 1 || got[0].Partition != 1 || string(got[0].Value) != "v" {
		t.Errorf("got %v", got)
	}
}

func TestWritableSaysWhyATopicIsNot(t *testing.T) {
	s := start(t, Options{})
	createTopic(t, s, "careful", 1, "min.insync.replicas", "2")
	for topic, want := range map[string]error{"careful": kerr.NotEnoughReplicas, "missing": kerr.UnknownTopicOrPartition} {
		if _, err := s.Writable(topic); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", topic, err, want)
		}
	}
}
