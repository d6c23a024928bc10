package mapping

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestANameCanHaveSeveralPartsOrBeAKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rule, template, nameFrom, each, topic, payload, want string
		problem                                              error
	}{
		{
			rule: "a missing last part is left out", nameFrom: "h p", each: "m", payload: `{"m":[{"h":"nas","p":"/"},{"h":"nas"},{"p":"/"}]}`,
			want: `nas:/={"m":[{"h":"nas","p":"/"}]} nas={"m":[{"h":"nas"}]} rest={"m":[{"p":"/"}]}`, problem: ErrNoName,
		},
		{
			rule: "distinct parts give distinct names", nameFrom: "a b c", payload: `[{"a":"x:y","b":1},{"a":"x","b":"y","c":1},{"a":"x","c":"y"},{"a":"x","b":"y"}]`,
			want: `x%3Ay:1=[{"a":"x:y","b":1}] x:y:1=[{"a":"x","b":"y","c":1}] x::y=[{"a":"x","c":"y"}] x:y=[{"a":"x","b":"y"}]`,
		},
		{
			rule: "a part can be an outer member", nameFrom: "h p", each: "m", payload: `{"h":"nas","m":[{"p":1},{"p":2}]}`,
			want: `nas:1={"h":"nas","m":[{"p":1}]} nas:2={"h":"nas","m":[{"p":2}]}`,
		},
		{
			rule: "levels of the topic", template: "{deviceId}/status/{part}", nameFrom: "{part}", topic: "relay/status/switch:0", payload: `{}`,
			want: `relay:switch:0={}`,
		},
		{
			rule: "a bare value is named after the name", template: "{deviceId}/relay/{n}/#", nameFrom: "{n}", topic: "s/relay/1/power", payload: `5`,
			want: `s:1={"power":5}`,
		},
		{rule: "a level and a member", template: "{deviceId}", nameFrom: "id", payload: `[{"id":0},{"id":1}]`, want: `t:0=[{"id":0}] t:1=[{"id":1}]`},
		{rule: "a placeholder can be named key", template: "{key}", nameFrom: "{key}", payload: `{"a":{}}`, want: `t={"a":{}}`},
		{
			rule: "keys lose their envelope, but the rest keeps it", nameFrom: "{key}", each: "data.tags",
			payload: `{"ts":1,"data":{"gw":"g","ts":2,"tags":{"A:1":{"data":"02"}, "refused":{"t":1},"B":21.5}}}`,
			want:    `A:1={"data":"02","gw":"g","ts":2} B={"value":21.5,"gw":"g","ts":2} rest={"ts":1,"data":{"gw":"g","ts":2,"tags":{"refused":{"t":1}}}}`,
		},
		{
			rule: "a member under a key that changes", nameFrom: "{key}.Id", payload: `{"Time":1,"DS-1":{"Id":"B","t":2},"DS-2":{"Id":"C","t":3}}`,
			want: `B={"Id":"B","t":2,"Time":1} C={"Id":"C","t":3,"Time":1}`,
		},
		{rule: "a single key", nameFrom: "{key}", each: "Zb", payload: `{"Zb":{"0x1":{"t":1}}}`, want: `0x1={"t":1}`},
		{
			rule: "keys at the top share the plain members", template: "{deviceId}", nameFrom: "{key}", payload: `{"Time":1,"a":{"t":1},"refused":{},"Unit":"C"}`,
			want: `t:a={"t":1,"Time":1,"Unit":"C"} t:refused={"Time":1,"Unit":"C"}`,
		},
		{rule: "a message without the object", nameFrom: "{key}", each: "Zb", payload: `{"Uptime":1}`, want: `rest={"Uptime":1}`, problem: ErrNoName},
		{rule: "an empty object", nameFrom: "{key}", each: "Zb", payload: `{"Zb":{}}`, want: `rest={"Zb":{}}`},

		{
			rule: "SenML's records take their base along", nameFrom: "bn", payload: `[{"bn":"a","bt":9,"bv":20,"n":"t","v":1},{"bn":"b","n":"t","v":2},{"n":"h","bs":3,"s":4},{"bn":"a","v":5}]`,
			want: `a=[{"bn":"a","bt":9,"bv":20,"n":"t","v":1},{"bs":3,"bn":"a","v":5}] b=[{"bt":9,"bv":20,"bn":"b","n":"t","v":2},{"n":"h","bs":3,"s":4}]`,
		},
		{
			rule: "a record of base fields needs no name", nameFrom: "n", payload: `[{"bt":9,"bu":"Cel"},{"n":"a","v":1},{"n":"refused","v":2}]`,
			want: `a=[{"bt":9,"bu":"Cel","n":"a","v":1}] rest=[{"bt":9,"bu":"Cel","n":"refused","v":2}]`,
		},
		{rule: "a battery voltage is no base value", nameFrom: "id", payload: `[{"id":1,"bv":3.3,"v":1},{"id":2,"v":2}]`, want: `1=[{"id":1,"bv":3.3,"v":1}] 2=[{"id":2,"v":2}]`},
	} {
		if c.template == "" {
			c.template = "#"
		}
		if c.topic == "" {
			c.topic = "t"
		}

		p := compiled(t, Spec{Template: c.template, NameFrom: strings.Fields(c.nameFrom), Each: c.each})
		s, _ := p.Split(Publication{Topic: c.topic, Payload: []byte(c.payload)})
		if got := strings.Join(partsOf(t, &s), " "); got != c.want || !errors.Is(s.Problem, c.problem) {
			t.Errorf("%s:\ngot  %s (%v)\nwant %s", c.rule, got, s.Problem, c.want)
		}
	}
}

func TestRepeatedBaseFieldsCountAsExpansion(t *testing.T) {
	t.Parallel()
	payload := `[{"bn":"` + strings.Repeat("x", 100_000) + `"}`
	for i := range 1000 {
		payload += fmt.Sprintf(`,{"n":"%d","v":1}`, i)
	}

	s, _ := compiled(t, Spec{Template: "#", NameFrom: NameParts{"n"}}).Split(Publication{Topic: "t", Payload: []byte(payload + "]")})
	all := strings.Join(partsOf(t, &s), "")
	if n := strings.Count(all, `"v"`); n != 1000 || len(all) > maxExpansion+len(payload) || !errors.Is(s.Problem, ErrExpansion) {
		t.Errorf("%d records in %d bytes: %v", n, len(all), s.Problem)
	}
}

func TestASingleNamePartIsAStringInJSON(t *testing.T) {
	t.Parallel()
	for _, text := range []string{`"tags.host"`, `["a","{key}"]`} {
		var parts NameParts
		err := json.Unmarshal([]byte(text), &parts)
		if again, _ := json.Marshal(parts); err != nil || string(again) != text {
			t.Errorf("%s becomes %s: %v", text, again, err)
		}
	}
}

// Whatever a key or a base field does to a sensor's message, that message is JSON.
func FuzzReshapedMessagesAreValid(f *testing.F) {
	f.Add([]byte(`{"t":1,"d":{"x":2,"m":{"a":{"x":1},"b":3}}}`))
	f.Add([]byte(`[{"bn":"a","bt":1},{"n":"x","v":1},{},{"bn":"b","v":2},7,{"d":{"m":[{"v":1}]}}]`))
	patterns := []*Pattern{
		compiled(f, Spec{Template: "{deviceId}", NameFrom: NameParts{"{key}"}, Each: "d.m"}),
		compiled(f, Spec{Template: "#", NameFrom: NameParts{"{key}", "t"}}),
		compiled(f, Spec{Template: "#", NameFrom: NameParts{"bn", "n"}, Each: "d.m"}),
	}

	f.Fuzz(func(t *testing.T, payload []byte) {
		for _, p := range patterns {
			s, _ := p.Split(Publication{Topic: "t", Payload: payload})
			for i := range s.Len() {
				m, _ := s.Telemetry(i, Converter{})
				rest, hasRest := s.Rest([]int{i})
				if json.Valid(payload) && (!json.Valid(rest.Payload) || !hasRest || (!s.byKeys && !json.Valid(m.Body))) {
					t.Fatalf("%q gets %q, or leaves %q", s.Name(i), m.Body, rest.Payload)
				}
				if again, _ := p.Split(Publication{Topic: "t", Payload: m.Body}); errors.Is(again.Problem, ErrNotJSON) {
					t.Fatalf("%q gets %q", s.Name(i), m.Body)
				}
			}
		}
	})
}
