package template

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/mqtttopic"
)

func TestTopics(t *testing.T) {
	for _, c := range []struct{ text, row, topic, err string }{
		{text: "results/{{deviceId}}", row: `{"deviceid":"plug 1"}`, topic: "results/plug 1"},
		{text: "r/{{at.floor}}-{{ok}}/{{$key}}", row: `{"at":{"floor":2},"ok":true}`, topic: "r/2-true/d1"},
		{text: "fixed", row: `21.5`, topic: "fixed"},
		{text: "r/{{a}}", row: `{"a":"$x"}`, topic: "r/$x"},
		{text: "r/{{a}}", row: `21.5`, err: "not a JSON object"},
		{text: "r/{{a}}", row: `{}`, err: "no value for {{a}}"},
		{text: "r/{{a}}", row: `{"a":null}`, err: "no value"},
		{text: "r/{{a}}", row: `{"a":""}`, err: "no value"},
		{text: "r/{{a}}", row: `{"a":[1]}`, err: "text or a number"},
		{text: "r/{{a}}", row: `{"a":"b\/c"}`, err: "add a level"},
		{text: "r/{{a}}", row: `{"a":"+"}`, err: "wildcard"},
		{text: "r/{{a}}", row: `{"a":"\u0023"}`, err: "wildcard"},
		{text: "r/{{a}}", row: `{"a":"\u0000"}`, err: "NUL"},
		{text: "r/{{a}}", row: `{"a":"b\n"}`, err: "control character"},
		{text: "r/{{a}}", row: `{"a":"\uffff"}`, err: "noncharacter"},
		{text: "r/{{a}}", row: `{"a":"` + strings.Repeat("x", 1023) + `"}`, err: "longer than 1024"},
		{text: "{{a}}/x", row: `{"a":"$SYS"}`, err: "begin with $"},
		{text: "devices/d/{{a}}/devicebound", row: `{"a":"messages"}`, err: "Azure"},
	} {
		topic, err := ParseTopic(c.text)
		if err != nil {
			t.Fatalf("%s: %v", c.text, err)
		}
		got, err := topic.Render(testRow(c.row))
		if got != c.topic || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s with %.40s: got %q, %v; want %q, %q", c.text, c.row, got, err, c.topic, c.err)
		}
	}
}

func TestBadTopicsAreRejected(t *testing.T) {
	for _, text := range []string{
		"", "r/#", "r/+/{{a}}", "r/{{a", "r/{{}}", "r/{{.}}", "r/{{$id}}", "$SYS/{{a}}", "$iothub/twin/res", "r\n",
		"devices/{{deviceId}}/messages/devicebound/", strings.Repeat("a/", 64),
		"mqtt://broker:1883", "r/{id}", "r/{deviceId}/{{a}}",
	} {
		if _, err := ParseTopic(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

// Whatever the row is, a topic is valid and has the levels of its template.
func FuzzTopic(f *testing.F) {
	f.Add("{{a}}/x/{{b.c}}", `{"a":"devices","b":{"c":"x\u002fy"}}`)
	f.Add("r/{{['a/b']}}", `{"a/b":1}`)
	f.Fuzz(func(t *testing.T, text, row string) {
		parsed, err := ParseTopic(text)
		if err != nil {
			return
		}
		slashes := 0
		for _, p := range parsed.parts {
			slashes += strings.Count(p.text, "/")
		}
		topic, err := parsed.Render(testRow(row))
		if err == nil && (mqtttopic.CheckTopic(topic) != nil || mqtttopic.IsAzure(topic) || topic[0] == '$' || strings.Count(topic, "/") != slashes) {
			t.Errorf("the topic is %q", topic)
		}
	})
}
