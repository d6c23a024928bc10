package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows/reasons"
)

func TestImportsAreRepairedWithTheirTwinsUntilADeletion(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t, logtest.Serve(t, logtest.Options{}).Addr()), nil)
	n.Device("d")
	n.Must("PATCH", "/twins/d", `{"tags":{"factor":10}}`)
	const query = "SELECT deviceId, SUM(n * $twin.tags.factor) AS n INTO scaled FROM devices TIMESTAMP BY $time GROUP BY deviceId, TumblingWindow(hour, 1)"
	n.Must("PUT", "/pipelines/scaled", fmt.Sprintf(`{"query":%q,"delay":"1s","repair":"20d"}`, query))
	now := time.Now()
	importAt := func(daysAgo, value int) string {
		body := fmt.Sprintf(`{"readings":[{"deviceId":"d","time":%q,"body":{"n":%d}}],"id":"value%[2]d"}`, now.AddDate(0, 0, -daysAgo).Format(time.RFC3339), value)
		return strings.Join(wiretest.AnswerOf[editapi.Imported](n.Node, "POST", "/history/import", body).Warnings, "\n")
	}
	hubtest.Eventually(t, "the gate of imports", func() bool {
		status, _ := n.Admin("DELETE", "/devices/nobody/history", "")
		return status == http.StatusOK
	})

	if warning := importAt(2, 3); warning != "" {
		t.Errorf("a recent import warns: %s", warning)
	}
	n.awaitSum("scaled", 30)
	importAt(2, 4)
	n.awaitSum("scaled", 70)
	n.Must("DELETE", "/history/imports/value4", "")
	n.awaitSum("scaled", 30)
	importAt(21, 1)
	n.await("POST", "/sql", `{"query":"SELECT n FROM scaled","from":"22d"}`, "older than the setting repair", "gemello pipeline repair scaled")
	if recent := n.Must("POST", "/sql", `{"query":"SELECT n FROM scaled","from":"20d"}`); strings.Contains(recent, "outdatedRows") {
		t.Errorf("an old import puts recent rows in doubt: %s", recent)
	}
	n.Must("PATCH", "/twins/d", `{"tags":{"factor":100}}`)
	n.awaitText(n.requestRepair("scaled"), `"state":"done","percent":100,"added":0,"changed":0,"withdrawn":0,"unchanged":1`)

	n.Must("DELETE", "/devices/d/history", "")
	request := n.requestRepair("scaled")
	n.awaitText(request, `"state":"done","percent":100,"added":0,"changed":0,"withdrawn":0,"unchanged":0`)
	n.awaitText(request, reasons.Reason{Code: reasons.LostToDeletion}.Text())
	n.awaitSum("scaled", 30)

	hubtest.Eventually(t, "a longer retention of the twin history", func() bool {
		topic := eventlog.NamesOf("gemello").TwinHistory
		configs, _ := n.parts.Log.DescribeConfigs(t.Context(), topic)
		ms, _ := configs[topic].Number(eventlog.ConfigRetention)
		return ms > (20 * 24 * time.Hour).Milliseconds()
	})
}
