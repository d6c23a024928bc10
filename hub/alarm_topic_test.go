package hub

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/claims"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestOnlyTheHubWritesAlarmEvents(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	var topics claims.Topics
	peek := Feature{Name: "peek", Open: func(p *Parts) (*Hooks, error) { topics = p.Topics; return &Hooks{}, nil }}
	n, ctx := startTestNode(t, Options{Config: wiretest.Config(t.TempDir()), Features: []Feature{peek}}), t.Context()
	refused := func(err error, reason string) {
		t.Helper()
		if !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), reason) {
			t.Fatalf("got the error %v, want %q", err, reason)
		}
	}

	// Until the claim, the name is like any other.
	n.Must("PUT", "/topics/alarm-events", `{}`)
	_, err := topics.EnsureAlarmTopic(ctx)
	refused(err, `a topic with that name exists; choose another name with "gemello alarm topic NAME"`)
	n.Must("PUT", "/pipelines/old", `{"query":"SELECT * INTO rows FROM devices"}`)
	refused(topics.SetAlarmTopic(ctx, "rows", device.Audit{}), "a pipeline writes to that topic")
	routeTo := func(topic string) error {
		return topics.Node.ChangeRouting(ctx, "change", "routing", device.Audit{}, func(r *devices.Routing) error {
			r.Routes = []devices.Route{{Name: "r", Source: devices.SourceTelemetry, Endpoints: []string{"topic:" + topic}}}
			return nil
		})
	}
	if err := routeTo("routed"); err != nil {
		t.Fatal(err)
	}
	refused(topics.SetAlarmTopic(ctx, "routed", device.Audit{}), "a route writes to that topic")
	refused(topics.SetAlarmTopic(ctx, "gemello.events", device.Audit{}), "reserved")
	refused(topics.SetAlarmTopic(ctx, "no spaces", device.Audit{}), "character")
	if err := topics.SetAlarmTopic(ctx, "pages", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	if topic, err := topics.EnsureAlarmTopic(ctx); topic != "pages" || err != nil {
		t.Fatalf("the hub has claimed %q: %v", topic, err)
	}
	refused(topics.SetAlarmTopic(ctx, "other", device.Audit{}), "cannot change that name")

	if err := routeTo("pages"); !errors.Is(err, devices.ErrRouting) || !strings.Contains(err.Error(), "only the hub's alarm rules") {
		t.Errorf("a route to the topic: %v", err)
	}
	for _, c := range []struct{ method, path, body, reason string }{
		{"PUT", "/pipelines/p", `{"query":"SELECT * INTO pages FROM devices"}`, "only the hub's alarm rules"},
		{"PUT", "/pipelines/p", `{"query":"SELECT * INTO o FROM devices","outputs":{"o":"pages"}}`, "only the hub's alarm rules"},
		{"PUT", "/topics/pages", `{}`, "alarm events"},
		{"PATCH", "/topics/pages", `{"partitions":2}`, "one partition"},
		{"DELETE", "/topics/pages?force=true", ``, "cannot be deleted"},
	} {
		if status, answer := n.Admin(c.method, c.path, c.body); status != http.StatusBadRequest || !strings.Contains(answer, c.reason) {
			t.Errorf("%s %s %s: %d %s", c.method, c.path, c.body, status, answer)
		}
	}
	n.Must("PUT", "/pipelines/p", `{"query":"SELECT deviceId INTO stops FROM pages WHERE state = 'raised'"}`)
	d := wiretest.AnswerOf[topicapi.Detail](n, "PATCH", "/topics/pages", `{"retention":"90d"}`)
	if d.Partitions != 1 || d.Retention.Time != "90d" || !slices.Equal(d.Writers, []string{"alarms"}) || len(d.Columns) != 15 {
		t.Errorf("the topic is %+v", d)
	}

	// The login makes the log read the newest settings.
	secret := wiretest.AnswerOf[struct{ Secret string }](n, "POST", "/users", `{"name":"boss","role":"admin"}`).Secret
	boss := kafkaClientAt(t, n.Info.Kafka[0], kgo.SASL(scram.Auth{User: "boss", Pass: secret}.AsSha256Mechanism()))
	for i, client := range []*kgo.Client{boss, kafkaClientAt(t, n.Info.Kafka[0])} {
		admin := kadm.NewClient(client)
		hubtest.Eventually(t, "a write to a user's topic", func() bool {
			return client.ProduceSync(ctx, &kgo.Record{Topic: "alarm-events", Value: []byte("{}")}).FirstErr() == nil
		})
		var cut kadm.Offsets
		cut.AddOffset("pages", 0, 0, -1)
		grown, err1 := admin.CreatePartitions(ctx, 1, "pages")
		altered, err2 := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "cleanup.policy", Value: kadm.StringPtr("compact")}}, "pages")
		emptied, err3 := admin.DeleteRecords(ctx, cut)
		_, deleted := admin.DeleteTopic(ctx, "pages")
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		for what, err := range map[string]error{
			"write": client.ProduceSync(ctx, &kgo.Record{Topic: "pages", Value: []byte("{}")}).FirstErr(),
			"grow":  grown.Error(), "configure": altered[0].Err, "empty": emptied.Error(), "delete": deleted,
		} {
			if err == nil || !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED") {
				t.Errorf("client %d tries to %s the topic: %v", i, what, err)
			}
		}
		if ends, err := admin.ListEndOffsets(ctx, "pages"); errors.Join(err, ends.Error()) != nil {
			t.Errorf("client %d cannot read the topic: %v", i, errors.Join(err, ends.Error()))
		}
	}
}
