package sinks_test

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestARetryDeliversEachDeadLetterOfAPlainWriterOnce(t *testing.T) {
	env := sinktest.NewEnv(t)
	var repaired, failed atomic.Bool
	m := &memory{before: func(_ sinks.Partition, b sinks.Batch) error {
		switch {
		case len(b.Records) == 0:
		case !repaired.Load():
			return sinks.Refused(errors.New("broken"))
		case b.From == 5 && !failed.Swap(true):
			return errDown
		}
		return nil
	}}
	var records []sinks.Record
	for n := range 10 {
		records = append(records, sinks.Record{Value: fmt.Appendf(nil, `{"n":%d}`, n)})
	}
	env.Commit(t, append(records, sinks.Record{Value: []byte("bad\xff")})...)
	o := env.Options(m)
	o.Destination, o.Process = "a", "p"
	w := sinktest.Start(t, o)
	if s := w.AwaitIdle(t); !s.Rejections.IsRun() || s.Rejections.Typical().Cause != "broken" {
		t.Errorf("the rejections are %+v", s.Rejections)
	}
	var expired kadm.Offsets
	expired.AddOffset(env.Topic, 0, 2, -1)
	if _, err := kadm.NewClient(client(t, env)).DeleteRecords(t.Context(), expired); err != nil {
		t.Fatal(err)
	}

	repaired.Store(true)
	if s := w.Retry(t, definition.RetryCounts{Delivered: 8, Expired: 2, Rejected: 1}); s.DeadLetters != 3 || s.Delivered != 8 || s.Rejections.IsRun() {
		t.Errorf("the status is %+v", s)
	}
	w.Stop()
	w = sinktest.Start(t, o)
	w.Retry(t, definition.RetryCounts{Expired: 2, Rejected: 1})
	w.Stop()
	if got, letters := m.delivered(), len(env.DeadLetters(t)); !slices.Equal(got, []int{2, 3, 4, 5, 6, 7, 8, 9}) || letters != 11 {
		t.Errorf("got the rows %v and %d dead letters", got, letters)
	}

	start, err := sinks.StartNow(t.Context(), env.Log, env.Topic)
	if err != nil {
		t.Fatal(err)
	}
	o.ID, o.Start = "successor", start
	sinktest.Start(t, o).Retry(t, definition.RetryCounts{})

	// The stored formats.
	stream := fmt.Sprintf("hub-sink.%x", start.TopicID)
	if r, found, err := env.Log.LastByKey(t.Context(), "hub.sink-files", 0, []byte("retried."+stream+".0.0")); !found || string(r.Value) != "\x01\x03\xfc" {
		t.Errorf("the bitmap is %+v (%v)", r, err)
	}
	if err := env.Log.ScanRange(t.Context(), env.DeadLetterTopic(), 0, 0, 1, func(r *sinks.Record) error {
		if got := fmt.Sprintf("%s", r.Headers); got != "[{sink-writer 1 "+stream+" e8b7be43 p}]" {
			t.Errorf("the headers are %s", got)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}
