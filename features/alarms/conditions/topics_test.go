package conditions

import (
	"net/url"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestARuleWarnsWhenItsFieldArrivesOnSeveralTopics(t *testing.T) {
	t.Parallel()
	const byTopic = "CONCAT(deviceId, ' ', GetMetadataPropertyValue(devices, '[User].[topic]'))"
	for _, c := range []struct {
		name                   string
		rule                   alarm.Rule
		sender, topic, payload string // of the second message
		warns                  bool
	}{
		{"another topic", alarm.Rule{When: "leak"}, "z", "z/kitchen", `{"leak":false}`, true},
		{"the same topic", alarm.Rule{When: "leak"}, "z", "z/cellar", `{"leak":true}`, false},
		{"another device", alarm.Rule{When: "leak"}, "y", "z/kitchen", `{"leak":false}`, false},
		{"another field", alarm.Rule{When: "leak AND t > $twin.tags.limit", Remember: "1h"}, "z", "z/t", `{"t":1}`, false},
		{"the advised key", alarm.Rule{When: "leak", Key: byTopic}, "z", "z/kitchen", `{"leak":false}`, false},
	} {
		r, sample := newRig(t, c.rule), fields.NewSample(pipeline.Payload{})
		r.sender.Twin = []windows.Value{windows.BigintOf(25)}[:len(r.TwinPaths())]
		send := func(sender, topic, payload string) {
			bag := "a=b&topic=" + url.PathEscape(topic)
			r.send(sender, payload, header(device.HeaderBag, bag))
			sample.AddRecord([]byte(payload), &sql.Envelope{Key: []byte(sender), Property: device.Bag(bag).Property}, nil)
		}
		send("z", "z/cellar", `{"leak":false}`)
		send(c.sender, c.topic, c.payload)
		after := func(d windows.Tick) []string { return r.LastingRemarks("r0", r.record.Arrival+d) }
		for _, lines := range [][]string{Warnings(c.rule, sample), r.Remarks("r0", r.record.Arrival).RuleLines(""), after(0), after(windows.Day)} {
			text := strings.Join(lines, "\n")
			named := strings.Contains(text, `leak on "z/cellar" and on "z/kitchen"`)
			if strings.Contains(text, byTopic) != c.warns || named != c.warns {
				t.Errorf("%s: the warnings are %q", c.name, text)
			}
		}
		if lines := after(2 * windows.Day); len(lines) > 0 {
			t.Errorf("%s: after two quiet days, the warnings are %q", c.name, lines)
		}
	}
}

func TestTheKeyTopicIsExplained(t *testing.T) {
	t.Parallel()
	sample := fields.NewSample(pipeline.Payload{})
	sample.Add([]byte(`{"leak":true}`))
	if got := Warnings(alarm.Rule{When: "leak", Key: "topic"}, sample); len(got) != 1 || !strings.Contains(got[0], "[User].[topic]") {
		t.Errorf("the warnings are %q", got)
	}
}
