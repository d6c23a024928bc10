package eventlog

import (
	"testing"

	"github.com/gemello/gemello/persistence/logserver"
)

func TestTheLogKnowsAHubByItsDeviceLog(t *testing.T) {
	if got := HubTopic("hub", TopicDeviceLog); got != "hub"+logserver.HubTopic {
		t.Errorf("the device log is %s, the log looks for hub%s", got, logserver.HubTopic)
	}
}

func TestOwnTopicsAreThoseOnlyTheHubWrites(t *testing.T) {
	for _, s := range HubTopics("hub", 1, HubTopicOptions{}) {
		if !OwnTopic("hub", s.Name) {
			t.Errorf("%s is not the hub's own", s.Name)
		}
	}
	for name, want := range map[string]bool{
		"hub.webhook.pager": true, "hub.webhook.": true,
		"hub.webhook": false, "hub.webhooks": false, "hub.results": false, "hub": false,
		"hubert.events": false, "other.webhook.pager": false, "results": false,
	} {
		if got := OwnTopic("hub", name); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
