package actors_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/persistence/eventlog"
)

// A group whose records lie in several partitions has several rows for a window:
// that is said before the pipeline runs, if there are records, and with a count
// while it does.
func TestRecordsWithoutAKeyAreSpokenOf(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	plain := func(from, to int) {
		for i := from; i < to; i++ {
			failed := make(chan error, 1)
			r.appender.Append(t.Context(), &eventlog.Record{Topic: rigTopic, Value: fmt.Appendf(nil, `{"deviceId":"m1","v":%d}`, i)},
				func(_ *eventlog.Record, err error) { failed <- err })
			if err := <-failed; err != nil {
				t.Fatal(err)
			}
		}
	}
	d := pipelines.Definition{Name: "sums", Query: rigQuery, Early: pipelines.DefaultEarly}
	if got := n.Remarks(t.Context(), d); got != nil {
		t.Errorf("of an empty topic: %q", got)
	}
	plain(0, 3)
	r.eventually("a remark within its timeout", func() bool {
		got := n.Remarks(t.Context(), d)
		return len(got) == 1 && strings.HasPrefix(got[0], "3 of the newest 3 records of topic tele have no key")
	})
	r.pipeline(n, "sums", strings.Replace(rigQuery, "TIMESTAMP BY t ", "", 1))
	r.state(n, "pipelines", "running", 2)
	r.eventually("the start", func() bool {
		s, _, err := n.Pipeline(t.Context(), "sums")
		return err == nil && s.State == "running"
	})
	plain(3, 5) // a topic is read from its start
	r.eventually("the count", func() bool {
		s, _, err := n.Pipeline(t.Context(), "sums")
		got := s.RecordRemarks()
		return err == nil && len(got) == 1 && strings.HasPrefix(got[0], "5 records of topic tele have no key") && strings.Contains(got[0], "deviceId") &&
			strings.Contains(got[0], "GetMetadataPropertyValue")
	})
}

func TestUnreadableRecordsOfAllPartitionsGiveOneRemark(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	failed := make(chan error, 100)
	for i := range cap(failed) {
		r.appender.Append(t.Context(), &eventlog.Record{Topic: rigTopic, Key: fmt.Append(nil, i), Value: []byte("\x00\x00\x00\x00\x07{}")},
			func(_ *eventlog.Record, err error) { failed <- err })
	}
	for range cap(failed) {
		if err := <-failed; err != nil {
			t.Fatal(err)
		}
	}
	explains := func(texts any) bool {
		text := fmt.Sprint(texts)
		return strings.Contains(text, "100 records could not be read") && strings.Count(text, "Schema Registry") == 1
	}
	d := pipelines.Definition{Name: "sums", Query: rigQuery, Early: pipelines.DefaultEarly}
	r.eventually("the warning before the pipeline runs", func() bool {
		return explains(n.UnknownFields(t.Context(), d, inspect.Samples{}))
	})
	r.pipeline(n, d.Name, d.Query)
	r.eventually("the remark", func() bool {
		s, _, err := n.Pipeline(t.Context(), d.Name)
		return err == nil && explains(s.Remarks())
	})
}

func TestTheCountOfARemarkOutlastsCrashesButNotACorrection(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := newRig(t)
	dir := t.TempDir()
	n := r.run(dir, actors.Options{})
	defer func() { n.end() }()
	await := func(want string) {
		r.eventually("the remarks "+want, func() bool {
			s, _, err := n.Pipeline(t.Context(), "sums")
			return err == nil && s.State == "running" && strings.HasPrefix(fmt.Sprint(s.Affected()), want)
		})
	}
	r.pipeline(n, "sums", rigQuery)
	for i, stop := range []func(*running){(*running).end, (*running).crash, (*running).crash} {
		failed := make(chan error, 1)
		r.appender.Append(t.Context(), &eventlog.Record{Topic: rigTopic, Key: []byte("meter"), Value: []byte("{")},
			func(_ *eventlog.Record, err error) { failed <- err })
		if err := <-failed; err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("[in the last 7 days, %d record", i+1)
		await(want)
		stop(n)
		if i == 2 { // as on another node
			dir = t.TempDir()
		}
		n = r.run(dir, actors.Options{})
		await(want)
	}
	r.pipeline(n, "sums", strings.Replace(rigQuery, "SELECT ", "SELECT 1 AS one, ", 1))
	await("[]")
}

// A pipeline over a topic that is not there waits without an end if nobody is told.
func TestAMissingSourceIsSpokenOf(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	for from, want := range map[string]string{
		"devcies": "did you mean devices?",
		"tlee":    "did you mean " + rigTopic + "?",
		"orders":  "the topic is created",
	} {
		d := pipelines.Definition{Name: "p", Query: "SELECT * INTO rows FROM " + from, Early: pipelines.DefaultEarly}
		r.eventually("a remark on "+from+" within its timeout", func() bool {
			got := n.Remarks(t.Context(), d)
			return len(got) == 1 && strings.Contains(got[0], "topic "+from+" does not exist") && strings.HasSuffix(got[0], want)
		})
	}
}
