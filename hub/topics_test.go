package hub

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
)

// Who reads a topic to its end right after a device has sent finds all that was sent.
func TestTailToTheEndHoldsWhatWasSentBefore(t *testing.T) {
	t.Parallel()
	n := newWireNode(t)
	devices := []string{"d1", "d2"}
	for _, id := range devices {
		n.Device(id)
	}
	const each = 20
	for range each {
		for _, id := range devices {
			n.Message(id, "{}")
		}
	}
	got := strings.Count(n.Must("GET", "/topics/gemello.events/records?from=start&follow=false", ""), `"iothub-message-source":"Telemetry"`)
	if want := each * len(devices); got < want {
		t.Errorf("%d of %d messages", got, want)
	}
}

func TestAMissingTopicIsNotFoundAndTheOneMeantIsNamed(t *testing.T) {
	t.Parallel()
	// A tail to the end waits for what was sent before, which takes longer here than an
	// answer waits for its first record.
	n := newWireNode(t, func(c *config.Config) { c.Commit.Interval = config.Duration(time.Second) })
	n.Device("d1")
	for topic, want := range map[string]string{
		"events":         "did you mean gemello.events?",
		"gemello.evnets": "did you mean gemello.events?",
		"orders":         `topic \"orders\" does not exist"`, // and nothing that was meant
	} {
		n.Message("d1", "{}")
		if status, answer := n.Admin("GET", "/topics/"+topic+"/records?from=end&follow=false", ""); status != http.StatusNotFound || !strings.Contains(answer, want) {
			t.Errorf("%s: %d %s, want 404 and %q", topic, status, answer, want)
		}
	}
}
