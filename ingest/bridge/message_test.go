package bridge

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

func TestBodiesAndTheirProperties(t *testing.T) {
	const asJSON = "&$.ct=application/json&$.ce=utf-8"
	wrap := func(o *Options) { o.WrapValues = true }
	typed := func(contentType string) func(*Options) { return func(o *Options) { o.ContentType = contentType } }
	ownType := func(contentType string) []ingest.Property {
		return []ingest.Property{{Key: "$.ct", Value: contentType}}
	}
	for _, c := range []struct {
		rule           string
		change         func(*Options)
		topic, payload string
		properties     []ingest.Property
		body, bag      string
	}{
		{"JSON is recognized", nil, "s/d", ` {"a":1}`, nil, ` {"a":1}`, "topic=s/d" + asJSON},
		{"broken JSON gets no type", nil, "s/d", `{"a":`, nil, `{"a":`, "topic=s/d"},
		{"a bare value stays by default", nil, "s/d/t", "21.5", nil, "21.5", "topic=s/d/t"},
		{"the setting replaces recognition", typed("text/csv"), "s/d", "[1]", nil, "[1]", "topic=s/d&$.ct=text/csv"},
		{"the message's type comes first", typed("text/csv"), "s/d", "{}", ownType("text/plain"), "{}", "$.ct=text/plain&topic=s/d"},
		{"a charset needs no encoding", typed("application/json;charset=utf-16"), "s/d", "1", nil, "1", "topic=s/d&$.ct=application/json;charset=utf-16"},
		{"compressed JSON is not UTF-8", typed("application/json"), "s/d", "\x1f\x8b", nil, "\x1f\x8b", "topic=s/d&$.ct=application/json"},
		{"the publisher's topic property is kept", nil, "s/d", "", []ingest.Property{{Key: "topic", Value: "x"}}, "", "topic=x"},
		{"a number is named after the last level", wrap, "s/d/relay/0/power", "21.5\n", nil, `{"power":21.5}`, "topic=s/d/relay/0/power" + asJSON},
		{"the device's name is not a field", wrap, "s/d", "true", nil, `{"s":true}`, "topic=s/d" + asJSON},
		{"an empty level is not a field", wrap, "s/d/t/", "1", nil, `{"t":1}`, "topic=s/d/t/" + asJSON},
		{"text becomes a string", wrap, "s/d/state", `<on>"`, ownType("text/plain"), `{"state":"<on>\""}`, "topic=s/d/state" + asJSON},
		{"leading zeros are kept", wrap, "s/d/code", "007", nil, `{"code":"007"}`, "topic=s/d/code" + asJSON},
		{"an object is not wrapped", wrap, "s/d/t", `{"a":1}`, nil, `{"a":1}`, "topic=s/d/t" + asJSON},
		{"a truncated object is not wrapped", wrap, "s/d/t", `{"a":`, nil, `{"a":`, "topic=s/d/t"},
		{"binary data is not wrapped", wrap, "s/d/t", "\x01a", nil, "\x01a", "topic=s/d/t"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			o := options()
			if o.Template = "s/{deviceId}/#"; c.change != nil {
				c.change(&o)
			}
			b, err := New(o)
			if err != nil {
				t.Fatal(err)
			}
			m, refusal := b.convert(&publication{topic: c.topic, payload: []byte(c.payload), properties: c.properties})
			if bag, _ := url.PathUnescape(m.Bag); refusal != nil || string(m.Body) != c.body || bag != c.bag {
				t.Errorf("body %q, properties %q, refusal %v; want %q and %q", m.Body, bag, refusal, c.body, c.bag)
			}
		})
	}
}

func TestNamesBecomeIDs(t *testing.T) {
	ids := map[string]string{"Living room/lamp": "lamp-1"}
	for _, c := range []struct{ replacement, name, id, problem string }{
		{"", "pump-1", "pump-1", ""},
		{"", "Living room/lamp", "lamp-1", ""},
		{"", "Hall/lamp", "", "device_ids or replace_invalid"},
		{"", "lamp-1", "", "both map to lamp-1"},
		{"-", "pump:1", "pump:1", ""},
		{"-", "Living room/lamp", "lamp-1", ""},
		{"-", "Küche/Licht 2", "K-che-Licht-2", ""},
		{"-", "lamp 1", "", "both map to lamp-1"},
		{"-", strings.Repeat("a ", 65), "", "at most 128"},
	} {
		names, err := NewNames(ids, c.replacement)
		if err != nil {
			t.Fatal(err)
		}
		id, _, err := names.ID(c.name)
		if c.problem == "" && (err != nil || id != c.id) || c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%q with the replacement %q: ID %q, error %v", c.name, c.replacement, id, err)
		}
	}
}

// FuzzConvert checks the mapping of names and the wrapping of bare values.
func FuzzConvert(f *testing.F) {
	f.Add("Living room/lamp", "power", []byte("21.5"))
	f.Add("pump-1", `"`, []byte(` "on" `))
	f.Add("Küche", "t", []byte(`{"a":`))
	o := options()
	o.Template, o.ReplaceInvalid, o.NameStore, o.WrapValues = "z/{deviceId...}/+", "_", &hub{}, true
	b, err := New(o)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, name, field string, payload []byte) {
		if name == "" || field == "" || strings.Contains(field, "/") {
			return
		}
		topic := "z/" + name + "/" + field
		m, refusal := b.convert(&publication{topic: topic, payload: payload})
		if refusal != nil {
			if utf8.ValidString(topic) && len(topic) < 100 && len(payload) < 10_000 {
				t.Fatalf("rejected: %v", refusal.Err)
			}
			return
		}
		if device.ValidID(m.deviceID) != nil || device.ValidID(name) == nil && m.deviceID != name || m.derivedFrom != name {
			t.Fatalf("the name %q has the ID %q and is claimed as %q", name, m.deviceID, m.derivedFrom)
		}
		if props, err := ingest.ParseBag(m.Bag); err != nil || props[0] != (ingest.Property{Key: "topic", Value: topic}) {
			t.Fatalf("properties %q: %v", m.Bag, err)
		}
		if string(m.Body) == string(payload) {
			return
		}
		var object map[string]json.RawMessage
		if err := json.Unmarshal(m.Body, &object); err != nil || len(object) != 1 {
			t.Fatalf("%q is wrapped as %q: %v", payload, m.Body, err)
		}
		var text string
		if value := strings.Trim(string(payload), " \t\r\n"); string(object[field]) != value && (json.Unmarshal(object[field], &text) != nil || text != value) {
			t.Fatalf("%q is wrapped as %q, which has another value", payload, m.Body)
		}
	})
}

func TestTheStatusNamesTopicsThatShareAField(t *testing.T) {
	t.Parallel()
	for distinct, want := range map[bool]string{
		false: "a/emeter/0/power a/emeter/1/power a/emeter/2/power",
		true:  "",
	} {
		o := options()
		o.Template, o.WrapValues, o.DistinctFields = "{deviceId}/#", true, distinct
		b, err := New(o)
		if err != nil {
			t.Fatal(err)
		}
		for _, topic := range strings.Fields(strings.Repeat("a/emeter/0/power b/emeter/0/power a/emeter/1/power a/emeter/2/power a/volts ", 2)) {
			m, _ := b.convert(&publication{topic: topic, payload: []byte("1")})
			b.noteField(m.deviceID, m.Field, topic)
		}
		if got := strings.Join(b.status().Colliding, " "); got != want {
			t.Errorf("with DistinctFields %t, the colliding topics are %q, want %q", distinct, got, want)
		}
	}
}
