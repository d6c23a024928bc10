package delivery

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/sinks/definition"
)

func TestOnlyALastingSilenceCounts(t *testing.T) {
	var s silences
	for _, step := range []struct {
		second        int64
		missing, want string
	}{{0, "a b", ""}, {4, "a", ""}, {14, "a b", ""}, {15, "a b", "a"}, {29, "a b", "a b"}, {31, "", ""}, {33, "a", ""}, {600, "a", ""}} {
		if got := strings.Join(s.observe(strings.Fields(step.missing), time.Unix(step.second, 0)), " "); got != step.want {
			t.Errorf("at second %d the silent nodes are %q, want %q", step.second, got, step.want)
		}
	}
}

func TestALateReportKeepsTheStateOfASink(t *testing.T) {
	m := &Manager{watched: []sinkapi.Status{
		{Name: "good", State: sinkapi.Running}, {Name: "bad", State: sinkapi.Retrying, Cause: "refused"}, {Name: "resumed", State: sinkapi.Paused, Paused: true},
	}}
	for _, want := range []sinkapi.Status{m.watched[0], m.watched[1], {Name: "resumed", State: sinkapi.Starting}, {Name: "new", State: sinkapi.Starting}} {
		got := sinkapi.Status{Name: want.Name}
		if m.keepState(&got); got.State != want.State || got.Cause != want.Cause {
			t.Errorf("sink %s is %s (%q), want %s (%q)", want.Name, got.State, got.Cause, want.State, want.Cause)
		}
	}
}

func TestASinkWaitsOnlyForASilentNode(t *testing.T) {
	n := hubtest.StartNode(t)
	m := &Manager{o: Options{Now: time.Now, Log: n.Catalog.Log, Node: n.Node}, watched: []sinkapi.Status{{Name: "s", State: sinkapi.Running}}}
	stored, missing := &definition.Stored{Definition: definition.Sink{Name: "s"}}, []string{"b"}
	if s := m.merge(stored, nil, missing, nil, 1); s.State != sinkapi.Running || s.Cause != "" {
		t.Errorf("after a late report the sink is %s (%q)", s.State, s.Cause)
	}
	if s := m.merge(stored, nil, missing, missing, 1); s.State != sinkapi.Waiting || !strings.HasSuffix(s.Cause, ": b") {
		t.Errorf("with a silent node the sink is %s (%q)", s.State, s.Cause)
	}
}
