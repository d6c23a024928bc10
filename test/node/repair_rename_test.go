package node

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestARenamedFieldSpoilsNoRowSilently(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	nameField := func(name string) {
		n.applyType("meter", fmt.Sprintf("devices: deviceId = 'd'\nfields: {%s: integer}\ndrivers: [{select: {%[1]s: n}}]", name))
	}
	// The pipeline "open" has no repairs, and its windows overlap, so every record is in an open window.
	applyOpen := func(expression string) string {
		return n.Must("PUT", "/pipelines/open", `{"query":"SELECT deviceId, SUM(`+expression+`) AS n INTO sums FROM devices GROUP BY deviceId, HoppingWindow(day, 2, 1)"}`)
	}
	n.Device("d")
	nameField("energy")
	n.applySum("daily", "energy", "devices", "day")
	applyOpen("energy")
	n.sendLate(1, 3)
	n.awaitSum("daily", 3)

	nameField("used")
	n.Must("POST", "/types/meter/reread", "{}")
	n.awaitText("/types/meter/reread", `"state":"failed"`)
	n.awaitText("/types/meter/reread", "the pipeline daily reads the field energy, which the reread would remove")
	n.awaitSum("daily", 3)

	n.applySum("daily", "used", "devices", "day")
	n.sendLate(2, 4)
	wantTexts(t, applyOpen("used"), "have records with the field energy and without used")
	if answer := applyOpen("n"); strings.Contains(answer, "can be incomplete") {
		t.Errorf("a field that all records have gets a warning: %s", answer)
	}
	n.Must("POST", "/types/meter/reread", "{}")
	n.awaitSum("daily", 7)
}

func TestPanelsShowTheWindowsWithinTheirRange(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	n.Device("d")
	n.applySum("daily", "n", "devices", "day")
	start := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	midnight := func(days int) string { return start.AddDate(0, 0, days).Format(time.RFC3339) }
	n.Message("d", fmt.Sprintf(`{"t":%q,"n":10}`, midnight(0)))
	n.Message("d", fmt.Sprintf(`{"t":%q,"n":7}`, midnight(1)))
	n.awaitSum("daily", 17)
	n.Must("PUT", "/dashboards/plant", `{"panels":[
		{"kind":"number","sql":"SELECT SUM(n) AS total FROM daily"},
		{"kind":"number","dialect":"postgres","sql":"SELECT min(n)::int AS least FROM daily"},
		{"kind":"columns","sql":"SELECT $time AS time, n FROM daily"}]}`)
	day := fmt.Sprintf(`{"from":%q,"to":%q}`, midnight(0), midnight(1))
	n.await("POST", "/dashboards/plant/data", day, `{"total":7}`, `{"least":7}`, `[7]`)

	// A query keeps its own range, and says that the last day is missing.
	query := fmt.Sprintf(`{"query":"SELECT n FROM daily","from":%q,"to":%q}`, midnight(-1), midnight(0))
	wantTexts(t, n.Must("POST", "/sql", query), "lacks those for its last day")
}
