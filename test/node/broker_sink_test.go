package node

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAnMQTTSinkPublishesTheResultsOfAQuery(t *testing.T) {
	slowInParallel(t)
	c := brokerConfig(t)
	wiretest.PresetCertificates(t, c)
	n := startBrokerNode(t, c)
	secret := n.createUser("operator")
	app := n.app(secret, "app", "cmnd/#")
	n.Must("PUT", "/pipelines/fans", `{"query":"SELECT plug, state INTO fans FROM devices"}`)
	hubtest.Eventually(t, "the pipeline", func() bool {
		return wiretest.AnswerOf[pipelineapi.Pipeline](n.Node, "GET", "/pipelines/fans", "").State == "running"
	})
	n.Device("sensor")
	sensor := n.plug("sensor")
	publishAll(sensor, false, `tele/sensor/x={"plug":"old","state":"ON"}`)
	hubtest.Eventually(t, "the old row", func() bool { return len(n.Records("fans")) == 1 })

	n.Must("PUT", "/sinks/fans", `{"topic":"fans","mqtt":"cmnd/{{plug}}/POWER","template":"{{state}}","retain":true}`)
	publishAll(sensor, false,
		`tele/sensor/x={"plug":"a","state":"ON"}`, `tele/sensor/x={"plug":"a/b","state":"ON"}`, `tele/sensor/x={"plug":"a","state":"OFF"}`)
	n.wantMessages(app, "cmnd/a/POWER=ON", "cmnd/a/POWER=OFF")
	n.wantMessages(n.app(secret, "late", "cmnd/#"), "cmnd/a/POWER=OFF")
	hubtest.Eventually(t, "the sink's counts", func() bool {
		s := wiretest.AnswerOf[sinkapi.Status](n.Node, "GET", "/sinks/fans", "")
		return s.Delivered == 2 && s.DeadLetters == 1
	})
	telemetry := func() []wiretest.Record {
		return slices.DeleteFunc(n.Records("gemello.events"), func(r wiretest.Record) bool { return strings.HasSuffix(r.Headers["iothub-message-source"], "Events") })
	}
	hubtest.Eventually(t, "the telemetry", func() bool { return len(telemetry()) >= 4 })
	if messages := telemetry(); len(messages) != 4 {
		t.Errorf("the hub has %d telemetry messages, but the device has sent 4", len(messages))
	}
	if status, answer := n.Admin("POST", "/sinks/fans/retry", ""); status != http.StatusBadRequest || !strings.Contains(answer, "cannot be retried") {
		t.Errorf("a retry gets %d: %s", status, answer)
	}
}

func TestASinksRowsFromADeletedTopicAreHiddenFromLimitedUsers(t *testing.T) {
	r := newSiteRig(t)
	const retained = "/mqtt/topics?filter=report/%23&retained=true"
	write := func(note string) {
		t.Helper()
		client, err := kgo.NewClient(kgo.SeedBrokers(r.Info.Kafka...))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "open", Value: []byte(`{"note":"` + note + `"}`)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	r.Must("PUT", "/topics/open", "{}")
	r.Must("PUT", "/sinks/report", `{"topic":"open","mqtt":"report/{{note}}","retain":true,"allowWriters":true}`)
	write("old")
	r.await("GET "+retained, "report/old")

	r.Must("DELETE", "/topics/open?force=true", "")
	r.want(200, "GET "+retained, "!report/old")
	r.Must("PUT", "/topics/open", "{}")
	write("new")
	r.await("GET "+retained, "report/new", "!report/old")
	if all := r.Must("GET", retained, ""); !strings.Contains(all, "report/old") {
		t.Errorf("an admin sees only %s", all)
	}
}
