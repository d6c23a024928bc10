package settings

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestTheClaimIsStoredAsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/internals/formats/settings.md")
	if err != nil {
		t.Fatal(err)
	}
	if value := AlarmTopicEntry("alarm-events", true).Value; !strings.Contains(string(page), "```json\n"+string(value)+"\n```") {
		t.Errorf("the page has no example %s", value)
	}
}

func TestOnlyAClaimedAlarmTopicIsProtected(t *testing.T) {
	for _, c := range []struct {
		value []byte
		want  []string
	}{{nil, nil}, {AlarmTopicEntry("pages", false).Value, nil}, {AlarmTopicEntry("pages", true).Value, []string{"pages"}}} {
		if got := ProtectedTopics(map[string][]byte{AlarmTopic: c.value}); !slices.Equal(got, c.want) {
			t.Errorf("with the setting %q, the protected topics are %v, want %v", c.value, got, c.want)
		}
	}
}

func TestARestoredAlarmRuleHasNoOffsets(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{AlarmRule + "r", `{"name":"r","start":[7,0],"unknown":1}`, `{"name":"r","unknown":1}`},
		{AlarmRule + "r", `{"when":"a > 1"}`, `{"when":"a > 1"}`},
		{Sink + "s", `{"start":[1]}`, `{"start":[1]}`},
	} {
		if got := string(Restored(c.key, []byte(c.value))); got != c.want {
			t.Errorf("%s becomes %s, want %s", c.value, got, c.want)
		}
	}
}
