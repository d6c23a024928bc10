package features

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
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
		return wiretest.AnswerOf[api.Pipeline](n.Node, "GET", "/pipelines/fans", "").State == "running"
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
