package eventlog_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logtest"
)

// skippingClock returns a clock, and a function that lets time pass on the clock.
func skippingClock() (clock *nodetime.Clock, skip func(time.Duration)) {
	var skipped atomic.Int64
	clock = nodetime.New(nodetime.Options{Now: func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }})
	return clock, func(d time.Duration) { skipped.Add(int64(d)) }
}

func TestOnlyATransactionThatStaysOpenIsAHold(t *testing.T) {
	for name, look := range map[string]func(context.Context, *eventlog.Log, string) error{
		"the watch": func(ctx context.Context, l *eventlog.Log, topic string) error {
			return l.LookForHolds(ctx, []string{topic, topic + "-missing"})
		},
		"a reader": func(ctx context.Context, l *eventlog.Log, topic string) error {
			_, err := l.Offsets(ctx, topic)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			u := newLog(t)
			clock, skip := skippingClock()
			log := u.connect(t, eventlog.Options{Seeds: []string{u.seed}, Clock: clock})
			topic := u.topic(t, "out", eventlog.TopicSpec{Partitions: 2})
			expect := func(when string, count int) []eventlog.Hold {
				t.Helper()
				if err := look(within(t), log, topic); err != nil {
					t.Fatal(err)
				}
				holds := log.Holds()
				if len(holds) != count {
					t.Fatalf("%s, the holds are %v", when, holds)
				}
				return holds
			}

			// Each transaction aborts the one before, so every look finds an open transaction.
			for range 3 {
				skip(time.Hour)
				u.openTransaction(t, "writer", record(topic, 1, "a", "open"))
				expect("in a busy topic", 0)
			}
			firstSeen := clock.Now()

			skip(2 * time.Minute)
			if holds := log.Holds(); len(holds) > 0 {
				t.Fatalf("without a second look, the holds are %v", holds)
			}
			h := expect("after two minutes", 1)[0]
			if h.Topic != topic || h.Partition != 1 || h.Offset != 4 || h.Since.After(firstSeen) {
				t.Errorf("the hold is %+v", h)
			}

			skip(2 * time.Minute)
			if holds := log.Holds(); len(holds) > 0 {
				t.Fatalf("although the log has not shown it again, there is the hold %v", holds)
			}
			if again := expect("after four minutes", 1)[0]; !again.Since.Equal(h.Since) {
				t.Errorf("the hold began at %v, and now at %v", h.Since, again.Since)
			}

			u.term(t, "writer")
			expect("after the transaction's end", 0)
		})
	}
}

func TestAHoldLastsWhileAnyOfItsTransactionsIsOpen(t *testing.T) {
	u := newLog(t)
	clock, skip := skippingClock()
	log := u.connect(t, eventlog.Options{Seeds: []string{u.seed}, Clock: clock})
	topic := u.topic(t, "out", eventlog.TopicSpec{})
	u.openTransaction(t, "first", record(topic, 0, "a", "open"))
	u.openTransaction(t, "second", record(topic, 0, "b", "open"))

	for _, step := range []func(){func() {}, func() { skip(2 * time.Minute) }, func() { u.term(t, "first") }} {
		step()
		if err := log.LookForHolds(within(t), []string{topic}); err != nil {
			t.Fatal(err)
		}
	}
	if holds := log.Holds(); len(holds) != 1 || holds[0].Offset != 1 {
		t.Errorf("the holds are %v, want that of the second transaction", holds)
	}
}

func TestADeniedTopicHidesNoHoldOfAnotherTopic(t *testing.T) {
	owner, server := logtest.Start(t, logtest.Options{
		Users:  []logserver.User{{Name: "node", Password: "secret"}, {Name: "writer", Password: "secret"}},
		Grants: map[string][]access.Grant{"node": {{May: access.Read, Prefix: "t.open"}}},
	})
	u := &underTest{Log: owner, seed: server.Addr(), prefix: "t"}
	open, closed := u.topic(t, "open", eventlog.TopicSpec{}), u.topic(t, "closed", eventlog.TopicSpec{})
	writer, err := kgo.NewClient(kgo.SeedBrokers(u.seed), kgo.TransactionalID("writer"), kgo.SASL(scram.Auth{User: "writer", Pass: "secret"}.AsSha256Mechanism()))
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	if err := errors.Join(writer.BeginTransaction(), writer.ProduceSync(within(t), &kgo.Record{Topic: open}).FirstErr()); err != nil {
		t.Fatal(err)
	}

	clock, skip := skippingClock()
	user := signin.SASL{Mechanism: "SCRAM-SHA-256", User: "node", Password: "secret"}
	log := u.connect(t, eventlog.Options{Seeds: []string{u.seed}, SASL: user, Clock: clock})
	for range 2 {
		skip(2 * time.Minute)
		if err := log.LookForHolds(within(t), []string{closed, open}); err != nil {
			t.Fatal(err)
		}
	}
	if holds := log.Holds(); len(holds) != 1 || holds[0].Topic != open {
		t.Errorf("the holds are %v", holds)
	}
}
