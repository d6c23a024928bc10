package eventlog

import (
	"testing"
	"time"
)

func TestCheckNewTopic(t *testing.T) {
	for name, allowed := range map[string]bool{
		"alarms": true, "hub.rows": true, "plant.events": true, "_schemas": true, "device-log": true,
		"a b": false, "__consumer_offsets": false, "plant.device-log": false, "hub.settings": false, "hub.webhook.w": false,
	} {
		if err := CheckNewTopic(name, func(hub string) bool { return hub == "hub" }); (err == nil) != allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNewTopicsEndTheirSegmentsInTime(t *testing.T) {
	for retention, want := range map[time.Duration]string{0: "3600000", time.Hour: "360000", 48 * time.Hour: "3600000", -1: ""} {
		got := ""
		if value := (TopicSpec{Retention: retention}).configs(Options{})["segment.ms"]; value != nil {
			got = *value
		}
		if got != want {
			t.Errorf("retention %v: segment.ms is %q, want %q", retention, got, want)
		}
	}
}
