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

func everyDevice(string) bool { return true }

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
		{"another kind of message", alarm.Rule{When: "leak"}, "z", "z/cellar/status", `{"leak":false}`, false},
		{"a series that decides nothing", alarm.Rule{When: "CASE WHEN room IS NULL THEN leak END"}, "z", "z/kitchen", `{"leak":false,"room":1}`, false},
		{"the advised key", alarm.Rule{When: "leak", Key: byTopic}, "z", "z/kitchen", `{"leak":false}`, false},
	} {
		r, sample := newRig(t, c.rule), fields.NewSample(pipeline.Payload{})
		r.sender.Twin = []windows.Value{windows.BigintOf(25)}[:len(r.TwinPaths())]
		send := func(sender, topic, payload string) {
			bag := "a=b&topic=" + url.PathEscape(topic)
			r.send(sender, payload, header(device.HeaderBag, bag))
			sample.AddRecord([]byte(payload), &sql.Envelope{Key: []byte(sender), DeviceID: sender, Property: device.Bag(bag).Property}, nil)
		}
		send("z", "z/cellar", `{"leak":false}`)
		send(c.sender, c.topic, c.payload)
		after := func(d windows.Tick) []string { return r.LastingRemarks("r0", r.record.Arrival+d) }
		for _, lines := range [][]string{SeriesWarnings(c.rule, sample, everyDevice), r.Remarks("r0", r.record.Arrival).RuleLines(""), after(0), after(windows.Day)} {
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

func TestARuleNamesTheMemberThatTellsTwoSeriesApart(t *testing.T) {
	t.Parallel()
	const (
		byPath = "CONCAT(deviceId, ' ', payload.tags.path)"
		disks  = `[{"tags":{"path":"/data"},"used":97},{"tags":{"path":"/"},"used":20}]`
	)
	for _, c := range []struct {
		rule  alarm.Rule
		warns bool
	}{
		{alarm.Rule{When: "used > 90"}, true},
		{alarm.Rule{When: "used > 90 AND tags.path = '/data'"}, true}, // the other disk clears the alarm
		{alarm.Rule{When: "used > 90 AND tags.path = '/data'", Clear: "used < 80 AND tags.path = '/data'"}, false},
		{alarm.Rule{When: "used > 90", Key: byPath}, false},
	} {
		r, sample := newRig(t, c.rule), fields.NewSample(pipeline.Payload{})
		r.send("nas", disks)
		sample.AddRecord([]byte(disks), &sql.Envelope{DeviceID: "nas"}, nil)

		for _, lines := range [][]string{SeriesWarnings(c.rule, sample, everyDevice), r.LastingRemarks("r0", r.record.Arrival)} {
			if text := strings.Join(lines, "\n"); strings.Contains(text, byPath) != c.warns {
				t.Errorf("%+v: the warnings are %q", c.rule, text)
			}
		}
		if lines := SeriesWarnings(c.rule, sample, func(string) bool { return false }); lines != nil {
			t.Errorf("a device that the rule does not select causes %q", lines)
		}
	}
}

func TestTheWarningEndsWhenEachSeriesIsASensor(t *testing.T) {
	t.Parallel()
	rule := alarm.Rule{When: "leak"}
	r, sample := newRig(t, rule), fields.NewSample(pipeline.Payload{})
	for _, m := range []struct {
		sender, topic string
		warns         bool
	}{{"z", "z/cellar", false}, {"z", "z/kitchen", true}, {"cellar", "z/cellar", true}, {"kitchen", "z/kitchen", false}} {
		bag := "topic=" + url.PathEscape(m.topic)
		r.send(m.sender, `{"leak":false}`, header(device.HeaderBag, bag))
		sample.AddRecord([]byte(`{"leak":false}`), &sql.Envelope{DeviceID: m.sender, Property: device.Bag(bag).Property}, nil)

		for _, lines := range [][]string{SeriesWarnings(rule, sample, everyDevice), r.LastingRemarks("r0", r.record.Arrival)} {
			if (len(lines) > 0) != m.warns {
				t.Errorf("after %+v, the warnings are %q", m, lines)
			}
		}
	}
}
