package hub

import (
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestReservedTopicNames(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	cfg := wiretest.Config(t.TempDir())
	n := startTestNode(t, Options{Config: cfg})

	t.Run("a user cannot create them on the Kafka port", func(t *testing.T) {
		secret := wiretest.AnswerOf[struct{ Secret string }](n, "POST", "/users", `{"name":"root","role":"admin"}`).Secret
		user := kadm.NewClient(kafkaClientAt(t, n.Info.Kafka[0], kgo.SASL(scram.Auth{User: "root", Pass: secret}.AsSha256Mechanism())))
		for _, topic := range []string{"__mine", "plant.device-log", cfg.Hub + ".webhook.w"} {
			if _, err := user.CreateTopic(t.Context(), 1, 1, nil, topic); err == nil || !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED") {
				t.Errorf("create %s: %v", topic, err)
			}
		}
		if _, err := user.CreateTopic(t.Context(), 1, 1, nil, "plant.events"); err != nil {
			t.Errorf("an ordinary name: %v", err)
		}
	})

	t.Run("force deletes them unless another hub owns them", func(t *testing.T) {
		local := kadm.NewClient(kafkaClientAt(t, n.Info.Kafka[0]))
		for _, topic := range []string{"stray.device-log", "stray.events", "real.device-log", eventlog.HubTopic("real", eventlog.TopicCheckpoints)} {
			if _, err := local.CreateTopic(t.Context(), 1, 1, nil, topic); err != nil {
				t.Fatal(err)
			}
		}
		for _, c := range []struct {
			target string
			status int
			has    string
		}{
			{"stray.device-log", http.StatusBadRequest, "belongs to the hub stray"},
			{"stray.events?force=true", http.StatusNoContent, ""},
			{"stray.device-log?force=true", http.StatusNoContent, ""},
			{"stray.device-log?force=true", http.StatusNotFound, ""},
			{"real.device-log?force=true", http.StatusBadRequest, "belongs to the hub real"},
		} {
			if status, answer := n.Admin("DELETE", "/topics/"+c.target, ""); status != c.status || !strings.Contains(answer, c.has) {
				t.Errorf("DELETE %s: %d %s", c.target, status, answer)
			}
		}
	})
}
