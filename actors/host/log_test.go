package host

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// testLog is a log with topics and what appends to it, for tests of a node's parts. A
// nil clock is the machine's.
type testLog struct {
	*eventlog.Log
	t        *testing.T
	appender *eventlog.Appender
}

func newTestLog(t *testing.T, clock *nodetime.Clock, topics ...eventlog.TopicSpec) *testLog {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	log, _ := logtest.Start(t, logtest.Options{Clock: clock})
	if err := log.EnsureTopics(ctx, topics...); err != nil {
		t.Fatal(err)
	}
	a, err := log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return &testLog{log, t, a}
}

// append waits until the log has all records.
func (l *testLog) append(records ...*eventlog.Record) {
	l.t.Helper()
	failed := make(chan error, len(records))
	for _, r := range records {
		l.appender.Append(l.t.Context(), r, func(_ *eventlog.Record, err error) { failed <- err })
	}
	for range records {
		if err := <-failed; err != nil {
			l.t.Fatal(err)
		}
	}
}
