package eventlog_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/eventlog"
)

// readAhead returns the memory that the cursors of a log hold.
func readAhead(t *testing.T, registry *prometheus.Registry) int {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "gemello_eventlog_read_ahead_bytes" {
			return int(f.GetMetric()[0].GetGauge().GetValue())
		}
	}
	t.Fatal("the metric is missing")
	return 0
}

func commitValues(t *testing.T, term *eventlog.Term, topic string, from, n int) {
	t.Helper()
	var records []eventlog.Record
	for i := range n {
		records = append(records, record(topic, 0, "k", fmt.Sprintf("%0100d", from+i)))
	}
	if err := term.Commit(within(t), records); err != nil {
		t.Fatal(err)
	}
}

func TestStalledCursorsStayWithinTheBudgetAndStarveNobody(t *testing.T) {
	t.Parallel()
	const budget, commits, each, stalled = 256 << 10, 4, 500, 100
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "events", eventlog.TopicSpec{})
		term, err := u.NewTerm(within(t), u.prefix+"writer", eventlog.TermOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer term.Close()
		for i := range commits {
			commitValues(t, term, topic, i*each, each)
		}
		const end = commits * (each + 1)
		registry := prometheus.NewRegistry()
		o := eventlog.Options{Seeds: []string{u.seed}, ReadBytes: budget, Registerer: registry}
		if !u.Remote() {
			o.Server = u.server
		}
		l := u.connect(t, o)

		var cursors []*eventlog.Cursor
		for range stalled {
			c := l.NewCursor(topic, 0, 0)
			cursors = append(cursors, c)
			if r, err := c.Peek(within(t), end); err != nil || r.Offset != 0 {
				t.Fatalf("first record: %v, %v", r, err)
			}
			c.MoveTo(1)
			if held := readAhead(t, registry); held == 0 || held > budget {
				t.Fatalf("%d cursors hold %d bytes, the budget is %d", len(cursors), held, budget)
			}
		}
		next := 0
		err = l.ScanRange(within(t), topic, 0, 0, end, func(r *eventlog.Record) error {
			if want := fmt.Sprintf("%0100d", next); string(r.Value) != want {
				return fmt.Errorf("record %d is %s", next, r.Value)
			}
			next++
			return nil
		})
		if err != nil || next != commits*each {
			t.Errorf("beside stalled cursors %d records were read: %v", next, err)
		}
		// A cursor whose records were dropped goes on where it was.
		for i, c := range cursors {
			if r, err := c.Peek(within(t), end); err != nil || r.Offset != 1 {
				t.Fatalf("cursor %d goes on with %v, %v", i, r, err)
			}
			c.Close()
		}
		if held := readAhead(t, registry); held != 0 {
			t.Errorf("closed cursors hold %d bytes", held)
		}

		gone, leave := context.WithCancel(within(t))
		visited := 0
		err = l.ScanRange(gone, topic, 0, 0, end, func(*eventlog.Record) error { visited++; leave(); return nil })
		if !errors.Is(err, context.Canceled) || visited != 1 {
			t.Errorf("after the client had gone: %d records, %v", visited, err)
		}
		err = l.ScanRange(within(t), topic, 0, 0, end+1, func(*eventlog.Record) error { return nil })
		if !errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			t.Errorf("beyond the end: %v", err)
		}
	})
}

func TestABudgetedReaderFollowsInSmallSteps(t *testing.T) {
	const maxBytes = 16 << 10
	everyLog(t, func(t *testing.T, u *underTest) {
		topic := u.topic(t, "events", eventlog.TopicSpec{})
		term, err := u.NewTerm(within(t), u.prefix+"writer", eventlog.TermOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer term.Close()
		r, err := u.NewReader(eventlog.ReaderOptions{Budgeted: true, MaxBytes: maxBytes})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		r.Assign(topic, 0, 0)
		type polled struct {
			batches []eventlog.Batch
			err     error
		}
		// meanwhile lets something happen while a Poll is under way.
		meanwhile := func(happen func()) eventlog.Batch {
			t.Helper()
			ctx, result := within(t), make(chan polled, 1)
			go func() {
				batches, err := r.Poll(ctx)
				result <- polled{batches, err}
			}()
			happen()
			p := <-result
			if p.err != nil || len(p.batches) != 1 {
				t.Fatalf("%d batches, %v", len(p.batches), p.err)
			}
			return p.batches[0]
		}
		position, values := int64(0), 0
		for _, n := range []int{500, 1, 3} {
			end := position + int64(n) + 1
			for happen := func() { commitValues(t, term, topic, values, n) }; position < end; happen = func() {} {
				b, size := meanwhile(happen), 0
				if b.Err != nil || b.First != position {
					t.Fatalf("at %d comes a batch from %d: %v", position, b.First, b.Err)
				}
				for _, rec := range b.Records {
					if size > maxBytes || strings.TrimLeft(string(rec.Value), "0") != strings.TrimLeft(fmt.Sprint(values), "0") {
						t.Fatalf("after %d bytes record %d is %s", size, values, rec.Value)
					}
					size, values = size+eventlog.RecordBytes(rec), values+1
				}
				position = b.Next
			}
		}
		if values != 504 {
			t.Errorf("%d records were read, want 504", values)
		}
		b := meanwhile(func() {
			if err := u.DeleteTopics(within(t), topic); err != nil {
				t.Error(err)
			}
		})
		if !errors.Is(b.Err, eventlog.ErrNoTopic) {
			t.Errorf("after the topic was deleted: %v", b.Err)
		}
	})
}
