package hub

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/topicread"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Who follows a topic sees all that comes, also in partitions that it gets meanwhile.
func TestNewPartitionsAreFollowed(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the next look for partitions
	s := newSourceTopic(t, 2)
	log, err := eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.addr}})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	adapter := topicread.Reader{Log: log, Hub: "h", Commits: time.Millisecond}
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	found := errors.New("a record of the new partition")
	grown := false
	err = adapter.Tail(ctx, api.TailRequest{Topic: "tele", Partition: -1, Follow: true, Progress: func(api.TailProgress) error {
		if grown {
			return nil
		}
		grown = true
		if _, err := s.log.UpdatePartitions(ctx, 3, "tele"); err != nil {
			return err
		}
		s.PurgeTopicsFromProducing("tele")
		s.send("1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12")
		return nil
	}}, func(r *api.TopicRecord) error {
		if r.Partition == 2 {
			return found
		}
		return nil
	})
	if !errors.Is(err, found) {
		t.Error(err)
	}
}
