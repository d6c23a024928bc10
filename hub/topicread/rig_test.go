package topicread

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// topicsRig reads topics of a log without a node.
type topicsRig struct {
	Reader
	t        *testing.T
	appender *eventlog.Appender
}

func newTopicsRig(t *testing.T) *topicsRig {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	r := &topicsRig{Reader: Reader{Log: log, Hub: "h", Commits: time.Millisecond}, t: t}
	r.topic("h.device-log", 1)
	var err error
	if r.appender, err = log.NewAppender(eventlog.AppenderOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.appender.Close)
	return r
}

func (r *topicsRig) topic(name string, partitions int32) {
	r.t.Helper()
	if err := r.Log.EnsureTopics(r.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions}); err != nil {
		r.t.Fatal(err)
	}
}

// append writes records, each once the one before is there.
func (r *topicsRig) append(records ...eventlog.Record) {
	r.t.Helper()
	for i := range records {
		done := make(chan error, 1)
		r.appender.Append(r.t.Context(), &records[i], func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			r.t.Fatal(err)
		}
	}
}

// read returns "partition:offset value" of what a request gives.
func (r *topicsRig) read(request api.TailRequest) (got []string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), hubtest.Patience)
	defer cancel()
	err := r.Tail(ctx, request, func(rec *api.TopicRecord) error {
		got = append(got, fmt.Sprintf("%d:%d %s", rec.Partition, rec.Offset, rec.Value))
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return got
}

func (r *topicsRig) want(request api.TailRequest, want ...string) {
	r.t.Helper()
	if got := r.read(request); !slices.Equal(got, want) {
		r.t.Errorf("%+v gives %q, want %q", request, got, want)
	}
}
