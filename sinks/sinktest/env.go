package sinktest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// Partitions is the number of partitions of Env.Topic.
const Partitions = 2

// deadline is how long a test waits for a condition.
const deadline = time.Minute

// Env is an embedded log with the topic that a sink reads, and a dead-letter topic.
type Env struct {
	Server   logserver.Server
	Log      *eventlog.Log
	Appender *eventlog.Appender
	Hub      string // the hub's name
	Topic    string
}

// NewEnv starts a log that is closed when the test ends.
func NewEnv(t testing.TB) Env {
	t.Helper()
	var e Env
	e.Log, e.Server = logtest.Start(t, logtest.Options{})
	return e.ForHub(t, "hub")
}

// ForHub returns an Env with new topics in the same log, for a hub of another name. It adds an
// appender if e has none.
func (e Env) ForHub(t testing.TB, hub string) Env {
	t.Helper()
	if e.Appender == nil {
		var err error
		e.Appender, err = e.Log.NewAppender(eventlog.AppenderOptions{})
		must(t, err)
		t.Cleanup(e.Appender.Close)
	}

	e.Hub, e.Topic = hub, hub+"_rows"
	must(t, e.Log.EnsureTopics(t.Context(),
		eventlog.TopicSpec{Name: e.Topic, Partitions: Partitions}, eventlog.TopicSpec{Name: e.DeadLetterTopic(), Partitions: 1}))
	return e
}

// DeadLetterTopic returns the name of the hub's dead-letter topic.
func (e Env) DeadLetterTopic() string { return eventlog.NamesOf(e.Hub).DeadLetter }

// Commit writes records to the topic in one transaction, as a pipeline does. Each record goes to
// the partition that it names.
func (e Env) Commit(t testing.TB, records ...sinks.Record) {
	t.Helper()
	term, err := e.Log.NewTerm(t.Context(), e.Hub+".rows", eventlog.TermOptions{})
	must(t, err)
	defer term.Close()
	for i := range records {
		records[i].Topic = e.Topic
	}
	must(t, term.Commit(t.Context(), records))
}

// Options returns the options of a worker that delivers all partitions and retries quickly.
func (e Env) Options(sink sinks.Sink) sinks.WorkerOptions {
	return sinks.WorkerOptions{
		Name: "test", ID: e.Hub + "-sink", HubID: e.Hub + "-id", Topic: e.Topic, Group: sinks.Group(e.Hub, "test"), Sink: sink,
		Mine: func(int32) bool { return true }, MaxWait: 20 * time.Millisecond,
		Hub: e.Hub, Log: e.Log, Appender: e.Appender, DeadLetterTopic: e.DeadLetterTopic(),
	}
}

// DeadLetter is a row of the dead-letter topic.
type DeadLetter struct {
	Reason, Detail, Sink, Source, Payload string
	Partition                             int32
	Offset                                int64
}

// DeadLetters returns the rows of the dead-letter topic.
func (e Env) DeadLetters(t testing.TB) []DeadLetter {
	t.Helper()
	ranges, err := e.Log.Offsets(t.Context(), e.DeadLetterTopic())
	must(t, err)
	var letters []DeadLetter
	must(t, e.Log.ScanRange(t.Context(), e.DeadLetterTopic(), 0, ranges[0].Start, ranges[0].Stable, func(r *sinks.Record) error {
		letters = append(letters, DeadLetter{})
		return json.Unmarshal(r.Value, &letters[len(letters)-1])
	}))
	return letters
}

// Running is a worker that runs in a test.
type Running struct {
	*sinks.Worker
	// Stop ends the worker and closes its sink. The end of the test calls Stop too.
	Stop func()
}

// Start runs a worker.
func Start(t testing.TB, o sinks.WorkerOptions) Running {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	w := sinks.NewWorker(o)
	var running sync.WaitGroup
	running.Go(func() { w.Run(ctx) })
	stop := sync.OnceFunc(func() {
		cancel()
		running.Wait()
		o.Sink.Close()
	})
	t.Cleanup(stop)
	return Running{w, stop}
}

// Await waits until the worker's status is ok, and returns that status.
func (r Running) Await(t testing.TB, what string, ok func(sinks.Status) bool) (s sinks.Status) {
	t.Helper()
	Eventually(t, func() error {
		if s = r.Status(t.Context()); !ok(s) {
			return fmt.Errorf("waiting for %s, but the status is %+v", what, s)
		}
		return nil
	})
	return s
}

// AwaitIdle waits until the worker has delivered everything that is committed.
func (r Running) AwaitIdle(t testing.TB) sinks.Status {
	t.Helper()
	return r.Await(t, "an idle sink", func(s sinks.Status) bool { return s.State == sinks.StateIdle && s.Partitions > 0 })
}

// Retry has a worker of all partitions retry its dead letters, checks the counts, and returns the status.
func (r Running) Retry(t testing.TB, want definition.RetryCounts) sinks.Status {
	t.Helper()
	r.SetRetry(rand.Text())
	s := r.Await(t, "the end of the retry", func(s sinks.Status) bool { return s.Retry.Finished == Partitions })
	if want.Cause = s.Retry.Cause; s.Retry.RetryCounts != want {
		t.Errorf("the retry has the result %+v, want %+v", s.Retry.RetryCounts, want)
	}
	return s
}

// Eventually waits until check returns nil, and fails the test with the last error otherwise.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	end := time.Now().Add(deadline)
	poll := pause.Backoff{First: time.Millisecond, Max: 50 * time.Millisecond}
	for {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatal(err)
		}
		time.Sleep(poll.Next())
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
