package settings

import (
	"slices"
	"testing"
)

func TestSinksThatReachDevicesProtectTheirTopics(t *testing.T) {
	values := map[string][]byte{}
	for topic, options := range map[string]string{
		"action": `"action":"twin"`, "mqtt": `"mqtt":"r"`, "open": `"mqtt":"r","allowWriters":true`, "files": `"files":"f"`,
	} {
		values[Sink+topic] = []byte(`{"version":4,"definition":{"topic":"` + topic + `",` + options + `}}`)
	}
	if got := ProtectedTopics(values); !slices.Equal(got, []string{"action", "mqtt"}) {
		t.Errorf("the protected topics are %v", got)
	}
}
