package eventlog_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Kafka forgets a producer after an idle day, and may then store one of its batches twice.
func TestAnAppenderBecomesANewProducerBeforeTheLogForgetsIt(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "log", eventlog.TopicSpec{})
	var passed atomic.Int64
	passed.Store(int64(-24 * time.Hour)) // the log refuses timestamps from the future
	clock := nodetime.New(nodetime.Options{Now: func() time.Time { return time.Now().Add(time.Duration(passed.Load())) }})
	u.Log = u.connect(t, eventlog.Options{Seeds: []string{u.seed}, Clock: clock})
	appender := u.appender(t, eventlog.AppenderOptions{})

	appendAfter := func(d time.Duration) *eventlog.Record {
		passed.Add(int64(d))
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
