package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/logtest"
)

// The packages pin the bytes of their own calls. This test checks that a whole node passes each released
// request to the right handler.
func TestANodeAnswersTheRequestsOfEarlierReleases(t *testing.T) {
	slowInParallel(t)
	cfg := historyConfig(t, logtest.Serve(t, logtest.Options{}).Addr())
	cfg.Cluster.Listen = "127.0.0.1:0"
	cfg.Listeners.Postgres = "127.0.0.1:0"
	cfg.History.Location = t.TempDir()
	cfg.Log.Partitions = 1
	cfg.MQTT.Broker = true
	node := startGuestNode(t, "a", cfg, features.All(features.Options{})...).parts.Actors

	for _, c := range []struct{ request, answerHas string }{
		{request: `{"history":{"Names":["lag"],"Since":"0001-01-01T00:00:00Z","Step":0}}`, answerHas: `"series":`},
		{request: `{"latest":["lag"]}`, answerHas: `"series":`},
		{request: `{"refusals":{"device":"","limit":5}}`},
		{request: `{"pools":true}`, answerHas: `[{`},
		{request: `{"fileStorage":true}`, answerHas: `{"node":`},
		{request: `{"archive":true}`, answerHas: `"marker":`},
		{request: `{"sinks":["a"]}`, answerHas: `{}`},
		{request: `{"history":true}`, answerHas: `"recording":`},
		{request: `{"historyMarker":true}`, answerHas: `{"node":`},
		{request: `{"listSqlQueries":true}`, answerHas: `{"queries":[]}`},
		{request: `{"cancelSqlQuery":"q"}`, answerHas: `{"queries":`},
		{request: `{"cancelPostgresSession":7}`, answerHas: `false`},
		{request: `{"sensorRules":true}`, answerHas: `{}`},
		{request: `{"deviceType":"t","etag":"e"}`, answerHas: `{`},
		{request: `{"deviceType":"-","etag":"","deviceClock":{"Device":"d","Module":""}}`, answerHas: `{`},
		{request: `{"alarms":"status"}`, answerHas: `{`},
		{request: `{"repairs":"status"}`, answerHas: `{`},
		{request: `{"lead":"p","node":"b","number":1}`, answerHas: `"leaders":`},
		{request: `{"mqttClients":{"limit":1}}`, answerHas: `"clients":`},
	} {
		// The chair and the broker refuse requests while they start.
		hubtest.Eventually(t, "the answer to "+c.request, func() bool {
			answer, err := node.AskPartitionZero(t.Context(), []byte(c.request))
			return err == nil && strings.Contains(string(answer), c.answerHas)
		})
	}

	if _, err := node.AskPartitionZero(t.Context(), []byte(`{"ofALaterRelease":true}`)); !errors.Is(err, nodecall.ErrUnknown) {
		t.Errorf("an unknown request got the error %v", err)
	}
}
