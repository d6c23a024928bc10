package edge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The rows of the first module reach the second module hours after their windows have ended.
func TestAChainOfModulesFollowsItsWriterThroughARoute(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := &pipelineSite{Rig: edgetest.New(t, 1), t: t}
	var err error
	s.log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Kafka}})
	s.check(err)
	defer s.log.Close()
	s.CreateChild("d0")
	s.Gateway.Start()
	module := func(settings members) members {
		return members{"type": "pipeline", "status": "running", "restartPolicy": "always", "settings": settings}
	}
	s.Hub.Must("PUT", "/devices/gw1/deployment", s.json(members{"modulesContent": members{
		"$edgeAgent": members{"properties.desired": members{"schemaVersion": "1.1", "modules": members{
			"short": module(members{"late": "1d", "query": "SELECT COUNT(*) AS n, System.Timestamp() AS t INTO counts FROM devices TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"}),
			"long":  module(members{"query": "SELECT SUM(n) AS n INTO totals FROM counts TIMESTAMP BY t GROUP BY TumblingWindow(minute, 10)"}),
		}}},
		"$edgeHub": members{"properties.desired": members{"schemaVersion": "1.1", "routes": members{
			"in":    `FROM /messages/* WHERE NOT IS_DEFINED($connectionModuleId) INTO BrokeredEndpoint("/modules/short/inputs/devices")`,
			"chain": `FROM /messages/modules/short/outputs/counts INTO BrokeredEndpoint("/modules/long/inputs/counts")`,
			"out":   "FROM /messages/modules/long/* INTO $upstream",
		}}},
	}}))
	hubtest.Eventually(t, "the second module waits for the first", func() bool {
		return strings.Count(s.Gateway.Must("GET", "/pipelines", ""), `"state":"running"`) == 2 &&
			strings.Contains(s.Hub.Must("GET", "/twins/gw1/modules/$edgeHub", ""), `"code":200`) &&
			strings.Contains(s.Gateway.Must("GET", "/pipelines/module.long/why?end=2100-01-01T00:00:00Z", ""), "module.short")
	})
	child, begin := s.Connect(t, s.Gateway, "d0"), time.Now().UTC().Add(-2*time.Hour).Truncate(time.Hour)
	defer child.Close()
	for _, minute := range []time.Duration{1, 5, 10, 11, 20, 25} {
		child.Publish("devices/d0/messages/events/", fmt.Sprintf(`{"t":%q}`, begin.Add(minute*time.Minute).Format(time.RFC3339)))
	}
	s.expectRows("the totals", []string{`{"n":3}`, `{"n":2}`}, false, func() []string { return s.rows("gemello.events", "long") })
}
