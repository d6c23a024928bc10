package node

import (
	"fmt"
	"testing"
	"time"
)

func TestARenamedFieldSpoilsNoRowSilently(t *testing.T) {
	slowInParallel(t)
	n := startWithHeat(t, "present")
	n.declare("probe", "warmth")
	n.reread("probe")
	n.awaitRows("hourly", "3 outdated", "a reread has removed values")

	// No automatic repair mixes the new query into an accepted row.
	n.applySum("hourly", "2 * warmth", "devices", "hour")
	n.remedy("hourly", `{"accept":true}`)
	n.sendLate(1, 4)
	n.awaitRows("hourly", "3 outdated", "came late")

	n.remedy("hourly", `{}`)
	n.awaitRows("hourly", "14 final")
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

	// A query has the same rows as a panel: the day that ends at the end of its range, and not the day before.
	query := fmt.Sprintf(`{"query":"SELECT SUM(n) AS total FROM daily","from":%q,"to":%q}`, midnight(0), midnight(1))
	wantTexts(t, n.Must("POST", "/sql", query), `{"total":7}`, `"warnings":[]`)
}
