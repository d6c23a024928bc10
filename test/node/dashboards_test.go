package node

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

const dashboardFile = `
audience: everyone
variables: [{name: device, devices: SELECT deviceId FROM devices}]
panels:
  - {kind: number, sql: 'SELECT SUM(n) AS total FROM devices WHERE deviceId = @device'}
  - {kind: timeseries, sql: 'SELECT System.Timestamp() AS t, MAX(n) AS n FROM devices GROUP BY TumblingWindow(second, @bucket)'}
  - {kind: number, devices: 'SELECT COUNT() AS devices FROM devices WHERE deviceId = @device'}
  - {kind: table, sql: SELECT * FROM missing}
  - {kind: table, sql: 'SELECT * FROM [gemello.settings]'}
`

// wantDashboard waits until the queries of a dashboard have run, and checks that the data has some texts.
func (n historyNode) wantDashboard(secret, request string, texts ...string) (answer string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the results of all panels", func() bool {
		_, answer = n.Do("POST", n.Info.Admin+"/api/v1/dashboards/plant/data", request, "Authorization", "Bearer "+secret)
		return !strings.Contains(answer, `"refreshMs":0`) && !strings.Contains(answer, "ServiceUnavailable")
	})
	for _, text := range texts {
		if !strings.Contains(answer, text) {
			n.T.Errorf("%s gives no %s in %s", request, text, answer)
		}
	}
	return answer
}

func TestAConfiguredDashboardWorksOnEveryNodeWithoutAHistory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	file := configtest.File(t, "plant.yaml", dashboardFile)
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string, dashboards ...string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.Dashboards = name, "127.0.0.1:0", dashboards
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a", file), start("b")
	a.Device("d")
	a.Device("e")
	a.send(0, 5)
	secret := func(body string) string {
		return wiretest.AnswerOf[struct{ Secret string }](a.Node, "POST", "/users", body).Secret
	}
	viewer, limited := secret(`{"name":"vic","role":"viewer"}`), secret(`{"name":"lim","role":"viewer","topics":["miss*"]}`)
	for _, n := range []historyNode{a, b} {
		n.wantDashboard(viewer, `{}`, `"choices":["d","e"]`, `{"total":10}`, `4]}],"bucketMs":15000`, `{"devices":2}`, "NotFound", "Forbidden")
		n.wantDashboard(viewer, `{"variables":{"device":"e"}}`, `{"total":null}`, `{"devices":1}`)
		n.wantDashboard(viewer, `{"variables":{"device":"d' OR '1'='1"}}`, `{"total":null}`, `{"devices":0}`)
		var data struct{ Variables, Panels []any }
		if answer := n.wantDashboard(limited, `{}`, "NotFound"); json.Unmarshal([]byte(answer), &data) != nil || len(data.Variables) != 0 || len(data.Panels) != 1 {
			t.Errorf("a viewer with topics gets %s", answer)
		}
	}
	b.Must("DELETE", "/dashboards/plant", "")
	a.wantRefusal(viewer, "GET", "/dashboards/plant", "", 404, "does not exist")
}
