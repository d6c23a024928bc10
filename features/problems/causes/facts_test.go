package causes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/definition"
)

func ago(d time.Duration) time.Time { return time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC).Add(-d) }

func down(name, cause string) api.Component {
	return api.Component{Name: name, State: api.Unavailable, Cause: cause}
}

func node(name string, components ...api.Component) NodeHealth { return HealthOf(name, components) }

func sample(ids ...string) Sample {
	s := Sample{Total: int64(len(ids)), Devices: map[string]Fault{}}
	for _, id := range ids {
		s.Devices[id] = Fault{Fields: []string{"t"}}
	}
	return s
}

func blindRule(name string, reason alarm.Loss, ids ...string) Rule {
	r := Rule{Name: name, When: "T > 3", Coverage: &alarm.Coverage{Blind: true, Lost: len(ids)}}
	for _, id := range ids {
		r.Coverage.LostDevices = append(r.Coverage.LostDevices, alarm.LostDevice{Key: id, Reason: reason})
	}
	return r
}

func unreadable(pipeline, source string) Pipeline {
	p := warning.Problem{Code: "unreadableRecords", Subject: "pipeline " + pipeline, Severity: warning.Major, Message: "it is bad", Action: "act"}
	return Pipeline{Source: source, Problems: []warning.Problem{p}}
}

func TestEachCauseIsListedOnce(t *testing.T) {
	waiting := []Pipeline{{Problems: []warning.Problem{{Code: "pipelineWaiting", Subject: "pipeline p", Severity: warning.Major, Message: "it waits", Action: "act"}}}}
	starting := func(name string, age time.Duration) api.Component {
		return api.Component{Name: name, State: api.Degraded, Cause: "recovering", Since: ago(age)}
	}

	for _, c := range []struct {
		name  string
		facts Facts
		want  []string
	}{
		{name: "a healthy node that is drained", facts: Facts{Nodes: []NodeHealth{node("a", down("process", "drained"), api.Component{Name: "uploads", State: api.Available, Cause: "off"})}}},
		{name: "partitions that start", facts: Facts{Nodes: []NodeHealth{node("a", starting("devices h.d.0", time.Second))}}},
		{
			name:  "partitions that take too long",
			facts: Facts{Nodes: []NodeHealth{node("a", starting("devices h.d.0", time.Hour), starting("devices h.d.1", time.Hour))}},
			want:  []string{"critical partitionStopped device processing: A partition is recovering."},
		},
		{
			name:  "no log",
			facts: Facts{Pipelines: waiting, Nodes: []NodeHealth{node("a", down("intake", "x"), down("log", "no answer"), down("devices h.d.0", "x"), down("sink s", "x"))}},
			want:  []string{"critical logUnavailable log: The log is unavailable: no answer."},
		},
		{
			name:  "one node without the log",
			facts: Facts{Pipelines: waiting, Nodes: []NodeHealth{node("a", down("node b", "x"), down("partitions", "x")), node("b", down("log", "no answer"))}},
			want:  []string{"critical logUnavailable log on b: The log is unavailable: no answer.", "major pipelineWaiting pipeline p: It waits."},
		},
		{
			name:  "a dead node",
			facts: Facts{Nodes: []NodeHealth{node("a", down("node c", "it died"), down("partitions", "x")), node("b", down("node c", "it died"))}},
			want:  []string{"major nodeUnavailable node c: It died."},
		},
		{
			name:  "a dead probe that two rules need",
			facts: Facts{Fleet: Fleet{Unfit: sample("f1"), Stale: sample("f1")}, Rules: []Rule{blindRule("thaw", alarm.LossUnfit, "f1"), blindRule("warm", alarm.LossSilent, "f1")}},
			want:  []string{"major unfitReadings devices: The newest readings of device f1 are unfit, so 2 rules are blind."},
		},
		{
			name:  "a stopped gateway, and another dead sensor",
			facts: Facts{Fleet: Fleet{Stale: sample("s1", "s2", "far"), Offline: map[string]int64{"gw": 4}, GatewayOf: map[string]string{"s1": "gw", "s2": "gw"}}, Rules: []Rule{blindRule("leak", alarm.LossSilent, "s1", "gw")}},
			want: []string{
				"major gatewayOffline gateway gw: The gateway is offline with 4 sensors behind it, so rule leak is blind.",
				"minor staleValues devices: The values of device far are stale.",
			},
		},
		{
			name:  "a stale field that the rule does not read",
			facts: Facts{Fleet: Fleet{Stale: sample("s1")}, Rules: []Rule{{Name: "leak", When: "leak", Coverage: blindRule("", alarm.LossMissing, "s1").Coverage}}},
			want: []string{
				"major ruleLacksValues rule leak: The rule gets no usable values from device s1, so it is blind.",
				"minor staleValues devices: The values of device s1 are stale.",
			},
		},
		{
			name:  "a bad record that several pipelines read",
			facts: Facts{Pipelines: []Pipeline{unreadable("a", "devices"), unreadable("b", "devices"), unreadable("c", "orders")}},
			want:  []string{"major unreadableRecords pipeline a: It is bad.", "major unreadableRecords pipeline c: It is bad."},
		},
		{
			name:  "silence after an unfit value of another field",
			facts: Facts{Fleet: Fleet{Unfit: sample("s1")}, Rules: []Rule{{Name: "leak", When: "leak", Coverage: blindRule("", alarm.LossSilent, "s1").Coverage}}},
			want: []string{
				"major staleValues devices: The values of device s1 are stale, so rule leak is blind.",
				"minor unfitReadings devices: The newest readings of device s1 are unfit.",
			},
		},
		{
			name: "more losses than a rule names",
			facts: Facts{
				Fleet: Fleet{Offline: map[string]int64{"gw": 200}},
				Rules: []Rule{{Name: "leak", Coverage: &alarm.Coverage{Lost: 230, LostDevices: []alarm.LostDevice{{Key: "far", Reason: alarm.LossSilent}}}}},
			},
			want: []string{
				"major staleValues devices: The values of 30 devices are stale.",
				"major gatewayOffline gateway gw: The gateway is offline with 200 sensors behind it.",
			},
		},
		{
			name:  "an invented name",
			facts: Facts{Refusals: []api.RefusedSignIn{{Device: "x", Time: ago(0), Reason: "no such device"}}},
			want:  []string{"minor clientsRejected clients: The hub rejected client x: no such device."},
		},
		{
			name:  "a renamed field",
			facts: Facts{Rules: []Rule{blindRule("leak", alarm.LossMissing, "s1", "s2")}},
			want:  []string{"major ruleLacksValues rule leak: The rule gets no usable values from 2 devices, so it is blind."},
		},
		{
			name: "sinks",
			facts: Facts{AlarmSinks: []string{"mail"}, Nodes: []NodeHealth{node("a", down("sink db", "it is down; try later"))}, Sinks: []Sink{
				{Name: "db", DeadLetters: 1}, {Name: "mail", Paused: true, Lag: 1}, {Name: "archive", Paused: true, Lag: 1}, {Name: "hook", DeadLetters: 2},
				{Name: "retried", Retry: &definition.Retry{Finished: ago(0), RetryCounts: definition.RetryCounts{Delivered: 2}}},
			}},
			want: []string{
				"major sinkFailing sink db: It is down.",
				"major notificationsPaused sink mail: The sink is paused, so nobody hears of new alarms.",
				"minor sinkDeadLetters sink hook: The destination has rejected 2 records.",
			},
		},
		{
			name: "rejections that are over",
			facts: Facts{Refusals: []api.RefusedSignIn{
				{Device: "back", Time: ago(0), Resolved: true}, {Device: "gone", Registered: true, Time: ago(time.Hour)}, {Device: "expired", Time: ago(0), Disconnected: true, Count: 1},
				{Address: "127.0.0.1:1", Time: ago(11 * time.Minute)}, {Device: "login home", Time: ago(11 * time.Minute)},
			}},
		},
		{
			name: "rejections that go on",
			facts: Facts{Refusals: []api.RefusedSignIn{
				{Address: "127.0.0.1:1", Time: ago(5 * time.Minute), Reason: "unknown CA"}, {Address: "127.0.0.1:2", Time: ago(6 * time.Minute)},
				{Device: "d1", Registered: true, Time: ago(11 * time.Minute), Reason: "wrong key; compare the keys"}, {Device: "d1", Registered: true, Time: ago(12 * time.Minute)},
			}},
			want: []string{
				"major devicesRejected devices: The hub rejected device d1: wrong key.",
				"minor clientsRejected clients: The hub rejected client at 127.0.0.1: unknown CA.",
			},
		},
	} {
		c.facts.Now = ago(0)

		var got []string
		for _, e := range c.facts.Problems() {
			subject := strings.Join(append([]string{e.Subject}, e.Nodes...), " on ")
			got = append(got, fmt.Sprintf("%s %s %s: %s", e.Severity, e.Code, subject, e.Message))
			if e.Action == "" {
				t.Errorf("%s: %s has no action", c.name, e.Code)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", c.name, got, c.want)
		}
	}
}

func TestAStrangerCannotFillTheList(t *testing.T) {
	f := Facts{Now: ago(0)}
	for i := range 1000 {
		f.Refusals = append(f.Refusals, api.RefusedSignIn{Device: fmt.Sprint("d", i), Registered: true, Time: ago(0)})
	}

	list := f.Problems()
	if len(list) != 1 || list[0].Affected != 1000 || len(list[0].Details) != maxDetails {
		t.Errorf("got %d problems: %.300v", len(list), list)
	}
}

func TestADismissalOutlastsASecondWitnessButNotASecondFault(t *testing.T) {
	for name, isWorse := range map[string]bool{"node c": false, "sink s": false, "clock": true, "memory": true} {
		first := OfComponents([]NodeHealth{node("a", down(name, "x")), node("b")}, ago(0))
		both := OfComponents([]NodeHealth{node("a", down(name, "x")), node("b", down(name, "x"))}, ago(0))

		dismissal := problemapi.Dismiss(&first[0], problemapi.Signature{})
		if covers := dismissal.Covers(&both[0]); covers == isWorse {
			t.Errorf("%s: after a second node's report, the dismissal holds: %v", name, covers)
		}
	}
}
