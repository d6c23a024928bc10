package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

const generation = "1"

func stored(t testing.TB, r Rule) *Stored {
	t.Helper()
	if err := r.Normalize(); err != nil {
		t.Fatal(err)
	}
	s := &Stored{ID: r.ID(), Rule: r}
	if r.Devices == "" {
		s.Generation = generation
	}
	return s
}

func both(s Subject, filters ...string) Rule {
	return Rule{Subject: s, Publish: filters, Subscribe: filters}
}

func deviceWith(p *Policy, id, tags string) *Client {
	return &Client{Device: id, Generation: generation, Selected: p.Select(id, query.JSON(`{"tags":`+tags+`}`))}
}

func user(name string, role users.Role, topics ...string) *Client {
	return &Client{User: users.User{Name: name, Role: role, Topics: topics}, Generation: generation}
}

// TestEachKindOfClientAgainstEachKindOfRule lists for each client all topics that it may use. It may use no other.
func TestEachKindOfClientAgainstEachKindOfRule(t *testing.T) {
	p := NewPolicy([]*Stored{
		stored(t, both(Subject{Device: "z2m"}, "zigbee2mqtt/#")),
		stored(t, Rule{Subject: Subject{Device: "z2m"}, Publish: []string{"homeassistant/+/config"}}),
		stored(t, both(Subject{Device: "plug/agent"}, "agents/x")),
		stored(t, Rule{Subject: Subject{Devices: "tags.kind = 'lamp'"}, Subscribe: []string{"lights/{id}/#"}}),
		stored(t, Rule{Subject: Subject{Devices: "NOT tags.locked"}, Publish: []string{"unlocked"}}),
		stored(t, Rule{Subject: Subject{Devices: "STARTS_WITH(deviceId, 'plug')"}, Subscribe: []string{"time"}}),
		stored(t, both(Subject{Devices: "*"}, "{id}/x")),
		stored(t, Rule{Subject: Subject{Device: "logger"}, Subscribe: []string{"#"}}),
		stored(t, Rule{Subject: Subject{User: "node-red"}, Publish: []string{"cmnd/#"}}),
		stored(t, Rule{Subject: Subject{User: "panel"}, Subscribe: []string{"+/plug/x", "$app/#"}}),
	}, map[string]string{"live": "results"}, nil)
	topics := strings.Fields(`cmnd/plug/x stat/plug/x tele/plug/x shellies/plug/x plug plug/x plug/agent/x cmnd/plug2/x cmnd/Plug/x cmnd//x /plug/x
		cmnd/plug/agent/x zigbee2mqtt zigbee2mqtt/x homeassistant/x homeassistant/x/config agents/x lights/lamp/x lights/plug/x lights/$app/x
		results/x devices/x cmnd/x unlocked time $app/x {id}/x cmnd/{id}/x`)
	all, plain := strings.Join(topics, " "), strings.Replace(strings.Join(topics, " "), "$app/x {id}", "{id}", 1)
	const plug, lamp = "cmnd/plug/x stat/plug/x tele/plug/x shellies/plug/x plug plug/x plug/agent/x cmnd/plug/agent/x", `{"kind":"lamp"}`
	disabled, laterDevice, laterUser := deviceWith(p, "plug", lamp), deviceWith(p, "z2m", `{}`), user("node-red", users.Viewer, "t")
	disabled.Disabled, laterDevice.Generation, laterUser.Generation = true, "2", "2"

	for i, tc := range []struct {
		client             *Client
		publish, subscribe string
	}{
		{deviceWith(p, "plug", `{}`), plug, plug + " time"},
		{deviceWith(p, "z2m", `{}`), "zigbee2mqtt zigbee2mqtt/x homeassistant/x/config", "zigbee2mqtt zigbee2mqtt/x"},
		{deviceWith(p, "lamp", lamp), "", "lights/lamp/x"},
		{deviceWith(p, "lamp", `{"kind":7,"locked":"no"}`), "", ""}, // both conditions are undefined
		{deviceWith(p, "lamp", `{"locked":false}`), "unlocked", ""},
		{deviceWith(p, "logger", `{}`), "", plain},
		{deviceWith(p, "plug/agent", lamp), "agents/x", "agents/x"},
		{deviceWith(p, "lamp/other", lamp), "", ""},
		{disabled, "", ""},
		{laterDevice, "", ""},
		{laterUser, "", ""},

		{deviceWith(p, "+", lamp), "", ""},
		{deviceWith(p, "#", lamp), "", ""},
		{deviceWith(p, "$app", lamp), "", ""},
		{deviceWith(p, "cmnd", lamp), "", ""},
		{deviceWith(p, "stat", lamp), "", ""},
		{deviceWith(p, "tele", lamp), "", ""},
		{deviceWith(p, "shellies", lamp), "", ""},
		{deviceWith(p, "devices", lamp), "", ""},
		{deviceWith(p, "zigbee2mqtt", lamp), "", ""},
		{deviceWith(p, "homeassistant", lamp), "", ""},
		{deviceWith(p, "lights", lamp), "", ""},
		{deviceWith(p, "results", lamp), "", ""},
		{deviceWith(p, "node-red", `{}`), "", ""},

		{user("root", users.Admin), all, all},
		{user("ops", users.Operator), all, all},
		{user("guest", users.Viewer), "", all},
		{user("node-red", users.Viewer), "cmnd/plug/x cmnd/plug2/x cmnd/Plug/x cmnd//x cmnd/plug/agent/x cmnd/x cmnd/{id}/x", all},
		{user("panel", users.Viewer, "*"), "", "cmnd/plug/x stat/plug/x tele/plug/x shellies/plug/x /plug/x lights/plug/x $app/x"},
		{user("z2m", users.Viewer, "*"), "", ""},
		{user("plug", users.Viewer, "*"), "", ""},
		{user("roleless", ""), "", ""},
	} {
		a := p.Access(tc.client)
		for action, allowed := range map[Action]string{Publish: tc.publish, Subscribe: tc.subscribe} {
			for _, topic := range topics {
				want := slices.Contains(strings.Fields(allowed), topic)
				if d := p.Explain(tc.client, action, topic); a.Allows(action, topic) != want || d.Allowed != want || d.Reason == "" {
					t.Errorf("case %d: %s, %s %s: want %t, got %+v", i, tc.client.Subject(), action, topic, want, d)
				}
			}
		}
	}
}

func TestReadsAny(t *testing.T) {
	p := NewPolicy([]*Stored{stored(t, Rule{Subject: Subject{User: "u"}, Subscribe: []string{"a/+/c", "$app/x"}})}, nil, nil)
	for _, tc := range []struct {
		client  *Client
		yes, no string
	}{
		{deviceWith(p, "plug", `{}`), "# +/# cmnd/+/x cmnd/plug + plug/#", "cmnd/tasmotas/# other/# cmnd $app/#"},
		{deviceWith(p, "a", `{}`), "+/a", "a/# +"},
		{user("u", users.Viewer, "t"), "# a/# a/b/c/# +/+/+ $app/#", "+/x a/b a/b/c/d b/#"},
	} {
		for want, filters := range map[bool]string{true: tc.yes, false: tc.no} {
			for _, filter := range strings.Fields(filters) {
				if p.Access(tc.client).ReadsAny(filter) != want {
					t.Errorf("%s, %s: want %t", tc.client.Subject(), filter, want)
				}
			}
		}
	}
}

func TestARefusalNamesTheRuleToAdd(t *testing.T) {
	p := NewPolicy([]*Stored{stored(t, both(Subject{Device: "z2m"}, "zigbee2mqtt/#"))}, map[string]string{"live": "results"}, nil)
	for _, tc := range []struct{ id, topic, reason, command string }{
		{"plug", "tasmota/discovery/A1/config", "no rule", "--device plug --publish 'tasmota/#'"},
		{"plug", "home/plug/power", "no rule", "--device plug --publish 'home/plug/#'"},
		{"plug", "cmnd/other/POWER", "no rule", "--device plug --publish 'cmnd/other/#'"},
		{"plug", "/a/b", "no rule", "--device plug --publish '/a/#'"},
		{"plug", "status", "no rule", "--device plug --publish status"},
		{"a';b", "$(x y)/z", "no rule", `--device 'a'\'';b' --publish '$(x y)/#'`},
		{"results", "results/x", "the sink live", "--device results --publish 'results/#'"},
		{"a+b", "x/y", "has no default topics", "--device 'a+b' --publish 'x/#'"},
		{"plug", "{id}/x", "no rule", ""},
		{"plug", "a\x1b[2J/x", "no rule", ""},
	} {
		d := p.Explain(deviceWith(p, tc.id, `{}`), Publish, tc.topic)
		if !strings.Contains(d.Reason, tc.reason) || strings.TrimPrefix(d.Command, "gemello mqtt allow ") != tc.command {
			t.Errorf("%s, %q: %+v", tc.id, tc.topic, d)
		}
	}
	if d := p.Explain(&Client{Device: "z2m", Generation: "2"}, Publish, "zigbee2mqtt/x"); !strings.Contains(d.Reason, "an earlier device z2m") {
		t.Errorf("a namesake: %+v", d)
	}
}

func largePolicy(t testing.TB) *Access {
	var all []*Stored
	for i := range MaxRules {
		all = append(all, stored(t, both(Subject{Devices: fmt.Sprintf("tags.n = %d", i%MaxConditions)}, fmt.Sprintf("site/%d/{id}/#", i))))
	}
	p := NewPolicy(all, nil, nil)
	return p.Access(deviceWith(p, "plug", `{"n":7}`))
}

func TestADecisionDoesNotAllocate(t *testing.T) {
	a := largePolicy(t)
	if n := testing.AllocsPerRun(100, func() {
		if !a.Allows(Publish, "site/907/plug/x") || a.Allows(Subscribe, "site/908/plug/x") {
			t.Fatal("wrong decision")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkAllows(b *testing.B) {
	a := largePolicy(b)
	for b.Loop() {
		a.Allows(Publish, "site/907/plug/x")
	}
}
