package eventlog_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
)

// clockOfYesterday returns a clock, and a function that advances it. It begins a day ago, because the log
// refuses timestamps from the future.
func clockOfYesterday() (*nodetime.Clock, func(time.Duration)) {
	var ahead atomic.Int64
	ahead.Store(int64(-24 * time.Hour))
	clock := nodetime.New(nodetime.Options{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }})
	return clock, func(d time.Duration) { ahead.Add(int64(d)) }
}

// Kafka forgets a producer after an idle day, and may then store one of its batches twice.
func TestAnAppenderBecomesANewProducerBeforeTheLogForgetsIt(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	clock, pass := clockOfYesterday()
	u.Log = u.connect(t, eventlog.Options{Seeds: []string{u.seed}, Clock: clock})
	appender := u.appender(t, eventlog.AppenderOptions{})

	appendAfter := func(d time.Duration) *eventlog.Record {
		pass(d)
		if err := appender.Flush(within(t)); err != nil {
			t.Fatal(err)
		}
		r := &eventlog.Record{Topic: topic, Key: []byte("k"), Value: []byte("v")}
		appendAll(t, appender, r)
		return r
	}

	first, soon, nextDay := appendAfter(0), appendAfter(time.Minute), appendAfter(23*time.Hour)
	if soon.ProducerID != first.ProducerID || nextDay.ProducerID == first.ProducerID {
		t.Errorf("the producers are %d, %d after a minute, and %d after 23 hours", first.ProducerID, soon.ProducerID, nextDay.ProducerID)
	}
	if nextDay.Offset != first.Offset+2 {
		t.Errorf("the offsets are %d, %d and %d", first.Offset, soon.Offset, nextDay.Offset)
	}
}

// One busy partition must not keep the producer that an idle partition forgets.
func TestAnAppenderThatIsNeverIdleAlsoBecomesANewProducer(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	clock, pass := clockOfYesterday()
	u.Log = u.connect(t, eventlog.Options{Seeds: []string{u.seed}, Clock: clock})
	appender := u.appender(t, eventlog.AppenderOptions{})

	// A record is in flight until its callback returns.
	first, second := &eventlog.Record{Topic: topic, Key: []byte("k")}, &eventlog.Record{Topic: topic, Key: []byte("k")}
	appended, results := make(chan struct{}), make(chan error, 2)
	appender.Append(t.Context(), first, func(_ *eventlog.Record, err error) {
		results <- err
		pass(23 * time.Hour)
		appender.Append(t.Context(), second, func(_ *eventlog.Record, err error) { results <- err })
		close(appended)
	})
	<-appended

	if err := appender.Flush(within(t)); err != nil || len(results) != 2 {
		t.Fatalf("the flush ended with %v after %d of 2 records", err, len(results))
	}
	if err := errors.Join(<-results, <-results); err != nil {
		t.Fatal(err)
	}
	if second.ProducerID == first.ProducerID || second.Offset != first.Offset+1 {
		t.Errorf("the producers are %d and %d, and the offsets %d and %d", first.ProducerID, second.ProducerID, first.Offset, second.Offset)
	}
}

// A hub may be configured with only one of a cluster's brokers.
func TestAnAppenderBecomesANewProducerWhileItsSeedIsDown(t *testing.T) {
	const seed = "seed.invalid:9092"
	u := newLog(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	clock, pass := clockOfYesterday()

	var seedIsDown atomic.Bool
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == seed {
			if seedIsDown.Load() {
				return nil, &net.OpError{Op: "dial", Net: network, Err: net.ErrClosed}
			}
			address = u.seed
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	u.Log = u.connect(t, eventlog.Options{Seeds: []string{seed}, Clock: clock, DialContext: dial})
	appender := u.appender(t, eventlog.AppenderOptions{DeliveryTimeout: 10 * time.Second})

	for range 3 {
		appendAll(t, appender, &eventlog.Record{Topic: topic, Key: []byte("k")})
		if err := appender.Flush(within(t)); err != nil {
			t.Fatal(err)
		}
		seedIsDown.Store(true)
		pass(3 * time.Hour)
	}
}
