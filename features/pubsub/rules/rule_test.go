package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/mqtttopic"
)

func TestInvalidRulesAreRefused(t *testing.T) {
	d := Subject{Device: "d"}
	where := func(condition string) Rule { return both(Subject{Devices: condition}, "a") }
	for _, tc := range []struct {
		rule Rule
		want string
	}{
		{both(Subject{}, "a"), "specify a device"},
		{both(Subject{Device: "d", User: "u"}, "a"), "only one"},
		{both(Subject{Device: "d/"}, "a"), "invalid device"},
		{both(Subject{Device: "d/m/x"}, "a"), "invalid device"},
		{both(d), "no topics"},
		{both(d, ""), "empty"},
		{both(d, "a/#/b"), "last level"},
		{both(d, "a\n"), "control character"},
		{both(d, strings.Repeat("a/", 100)), "levels"},
		{both(d, strings.Repeat("a", 257)), "257 bytes"},
		{both(d, strings.Split("abcdefghijklmnopq", "")...), "17 topic filters"},
		{both(d, "a/x{id}"), "whole level"},
		{both(d, "a/{{deviceId}}"), "only placeholder"},
		{both(d, "+/{id}"), "cannot begin with +"},
		{both(d, "$share/g/a"), "leave out"},
		{both(d, "$SYS/#"), "no $SYS"},
		{both(d, "$iothub/#"), "Azure"},
		{both(d, "devices/{id}/messages/events/#"), "Azure"},
		{both(Subject{User: "u"}, "a/{id}"), "no value"},
		{both(Subject{Device: "d/m"}, "a/{id}"), "no value"},
		{both(d, "a/{clientId}"), "only placeholder"},
		{Rule{Subject: d, Publish: []string{"#"}, Except: []string{"a"}}, "only the rule of a shared login"},
		{Rule{Subject: Subject{Login: "l"}, Publish: []string{"#"}, Except: []string{"#/a"}}, "last level"},
		{where(" "), "specify a device"},
		{where("FROM devices"), "use * for all"},
		{where("tags.a = "), "invalid condition"},
		{where("FROM devices.modules WHERE tags.a"), "modules"},
		{where("tags.a = 1 OR properties.reported.b = 1"), "properties.reported.b"},
		{where("IS_DEFINED(latest.t)"), "only tags"},
		{where("NOT (1 + version IN [2])"), "only tags"},
		{where("modelId = 'x'"), "only tags"},
	} {
		if err := tc.rule.Normalize(); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: got %v, want %q", tc.rule, err, tc.want)
		}
	}
}

func TestTheStoredBytes(t *testing.T) {
	s := stored(t, Rule{Subject: Subject{Device: "z2m"}, Publish: []string{"b/#", "a", "a"}})
	s.Created = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	const want = `{"version":1,"device":"z2m","publish":["a","b/#"],"subscribe":[],"generation":"1","created":"2030-01-02T12:00:00Z"}`
	if got, err := s.Encode(); err != nil || string(got) != want || s.ID != "3ab0af5922" {
		t.Errorf("%s: %s (%v)", s.ID, got, err)
	}
	if back := Decode(s.ID, []byte(want)); back.Err != nil || !back.Equal(&s.Rule) || back.Generation != "1" || !back.Created.Equal(s.Created) {
		t.Errorf("%+v", back)
	}
	for _, value := range []string{strings.Replace(want, ":1,", ":2,", 1), strings.Replace(want, "b/#", "#/b", 1), `{}`, `null`, `[`} {
		broken := Decode("x", []byte(value))
		if broken.Err == nil || NewPolicy([]*Stored{broken}, nil, nil).Access(&Client{Device: "z2m", Generation: "1"}).Allows(Publish, "a") {
			t.Errorf("%s is accepted", value)
		}
	}
}

func TestTheStoredBytesOfAnImportedRule(t *testing.T) {
	s := stored(t, Rule{Subject: Subject{Login: "l"}, Publish: []string{"{clientId}/#"}, Except: []string{"b", "a"}})
	s.Created, s.Imported = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC), true
	const want = `{"version":1,"login":"l","publish":["{clientId}/#"],"subscribe":[],"except":["a","b"],"generation":"1","created":"2030-01-02T12:00:00Z","imported":true}`
	if got, err := s.Encode(); err != nil || string(got) != want || s.ID != "301522743f" {
		t.Errorf("%s: %s (%v)", s.ID, got, err)
	}
}

func TestTheTagQueryFindsEverySelectedDevice(t *testing.T) {
	for _, width := range []int{1, 900} { // the wide conditions do not fit into one query
		var all []*Stored
		for i := range MaxConditions {
			all = append(all, stored(t, both(Subject{Devices: fmt.Sprintf("tags.n = %d OR id = '%0*d'", i, width, i)}, "a")))
		}
		q, err := NewPolicy(all, nil, nil).TagQuery()
		if err != nil || !q.Match(query.JSON(`{"tags":{"n":99}}`)) || q.Match(query.JSON(`{"tags":{"n":100}}`)) != (width > 1) {
			t.Errorf("width %d: %.100v (%v)", width, q, err)
		}
	}
	if p := NewPolicy([]*Stored{stored(t, both(Subject{Devices: "deviceId = 'a'"}, "a"))}, nil, nil); len(p.TagConditions()) > 0 {
		t.Error("a condition on the ID alone needs tags")
	}
}

// FuzzAccess compares the decisions with a plain reading of the rules, for any ID, filter and topic.
func FuzzAccess(f *testing.F) {
	f.Add("plug", "lights/{id}/#", "lights/plug/x", "*")
	f.Add("cmnd", "{id}/+", "cmnd/x", "id != 'a'")
	f.Add("$a", "+/+/#", "$a/b", "tags.a = 1")
	f.Add("#", "a/{id}", "a/b", "NOT tags.b")
	f.Fuzz(func(t *testing.T, id, filter, topic, condition string) {
		r := both(Subject{Devices: condition}, filter)
		if device.ValidID(id) != nil || mqtttopic.CheckTopic(topic) != nil || r.Normalize() != nil {
			return
		}
		value, err := (&Stored{Rule: r}).Encode()
		if err != nil {
			t.Fatal(err)
		}
		p := NewPolicy([]*Stored{Decode("r", value)}, map[string]string{"s": "results"}, nil)
		if _, err := p.TagQuery(); err != nil {
			t.Fatal(err)
		}
		c := deviceWith(p, id, `{"a":1}`)
		filters := Defaults()
		if p.conditions[0].query.Match(row{id, query.JSON(`{"tags":{"a":1}}`)}) {
			filters = append(filters, filter)
		}
		first, _, _ := strings.Cut(filter, "/")
		reserved := id == first || strings.Contains(" cmnd stat tele shellies devices results ", " "+id+" ")
		want := false
		for _, f := range filters {
			if strings.Contains(f, "{id}") && (strings.ContainsAny(id, "+#") || id[0] == '$') || strings.HasPrefix(f, "{id}") && reserved {
				continue
			}
			want = want || mqtttopic.Match(strings.ReplaceAll(f, "{id}", id), topic)
		}
		a := p.Access(c)
		if a.Allows(Subscribe, topic) != want || a.ReadsAny(topic) != want || want && topic[0] != '$' && !a.ReadsAny("#") {
			t.Fatalf("want %t", want)
		}
		if d := p.Explain(c, Publish, topic); d.Command != "" {
			fix := NewPolicy([]*Stored{stored(t, both(c.Subject(), family(c, topic)))}, nil, nil)
			if !fix.Access(c).Allows(Publish, topic) {
				t.Fatalf("%s does not help", d.Command)
			}
		}
	})
}
