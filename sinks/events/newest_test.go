package events

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/broker"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The end of a transaction takes an offset, and one that a reader could never reach is not the newest record's.
func TestTheNewestRecordIsNotTheEndOfItsTransaction(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	server, err := broker.Start(ctx, broker.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	log, err := eventlog.Open(ctx, eventlog.Options{Broker: server})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "events", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	feed := New(log, "events", slog.New(slog.DiscardHandler))
	if p, err := feed.Partition(ctx, 0); err != nil || p != (Partition{Newest: Newest{Offset: -1}}) {
		t.Errorf("an empty partition: %+v, %v", p, err)
	}
	term, err := log.NewTerm(ctx, "writer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	commit := func(values ...string) {
		t.Helper()
		var records []eventlog.Record
		for _, v := range values {
			records = append(records, eventlog.Record{Topic: "events", Value: []byte(v)})
		}
		if err := term.Commit(ctx, records); err != nil {
			t.Fatal(err)
		}
	}
	commit("0", "1") // 2 ends it
	if p, err := feed.Partition(ctx, 0); err != nil || p.End != 3 || p.Newest.Offset != 1 || p.Newest.Enqueued.IsZero() {
		t.Errorf("%+v, %v", p, err)
	}
	// A reader learns it with each record, whether that comes from the log or from the end that is kept.
	next := int64(0)
	reading, stop := context.WithCancel(ctx)
	defer stop()
	err = feed.Read(reading, 0, 0, func(r *eventlog.Record, newest Newest) bool {
		if want := max(r.Offset, 1); newest.Offset != want {
			t.Errorf("beside record %d the newest is %d, want %d", r.Offset, newest.Offset, want)
		}
		switch next++; next {
		case 2:
			commit("3")
		case 3:
			if !newest.Enqueued.Equal(r.Timestamp) {
				t.Errorf("enqueued %v, the record has %v", newest.Enqueued, r.Timestamp)
			}
			stop()
		}
		return true
	}, nil)
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
