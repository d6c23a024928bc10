package node

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
)

func TestRowsAreOutdatedUntilARenamedFieldIsRereadAndRepaired(t *testing.T) {
	slowInParallel(t)
	n := startWithHeat(t, "present")
	n.applySum("daily", "n", "hourly", "day")
	n.applySum("bill", "n", "daily", "day")
	for _, reader := range []string{"daily", "bill"} {
		n.awaitText(n.requestRepair(reader), `"state":"done"`)
	}

	n.nameField("warmth")
	for _, topic := range []string{"hourly", "daily", "bill"} {
		n.awaitRows(topic, "3 outdated", "outdatedRows", "gemello type reread probe")
	}

	// Neither a late reading nor the remedy may write the window before the reread.
	n.sendLate(1, 10)
	n.remedy("hourly", `{}`)
	n.awaitRows("hourly", "3 outdated", "gemello type reread probe")

	n.reread("probe")
	n.remedy("hourly", `{}`)
	for _, topic := range []string{"hourly", "daily", "bill"} {
		n.awaitRows(topic, "13 final")
	}
}

// nameField names the only field of a type, and makes the pipeline hourly add up that field.
func (n repairNode) nameField(name string) {
	text := fmt.Sprintf("{devices: deviceId = 'd', fields: {%s: integer}, drivers: [{select: {%[1]s: n}}]}", name)
	hubtest.Eventually(n.T, "the gate of types", func() bool {
		status, _ := n.Admin("PUT", "/types/probe", fmt.Sprintf(`{"yaml":%q}`, text))
		return status != http.StatusServiceUnavailable
	})
	n.applySum("hourly", name, "devices", "hour")
}

func TestOnlyARereadThatRemovesAValueLeavesRowsOutdated(t *testing.T) {
	slowInParallel(t)
	n := startWithHeat(t, "present")
	n.applyType("probe", "{devices: deviceId = 'd', fields: {heat: integer}, drivers: [{select: {heat: 2 * n}}]}")
	n.awaitRows("hourly", "3 outdated", "gemello type reread probe")
	n.reread("probe")
	n.awaitRows("hourly", "6 final")

	n.declare("probe", "warmth")
	wantTexts(t, n.reread("probe"), "the field heat loses 1 value")
	n.awaitRows("hourly", "6 outdated", "a reread has removed values", "gemello pipeline repair hourly")
	if kept := n.remedy("hourly", `{}`).Kept; len(kept) != 1 || kept[0].Code != "empties-value" {
		t.Errorf("the remedy has kept %+v", kept)
	}

	n.applySum("hourly", "warmth", "devices", "hour")
	n.remedy("hourly", `{}`)
	n.awaitRows("hourly", "3 final")
}

// reread reads the messages of a type again, and returns the status of the finished job.
func (n repairNode) reread(name string) string {
	n.T.Helper()
	path := "/types/" + name + "/reread"
	n.await("POST", path, "{}", `"state":"running"`)
	n.awaitText(path, `"state":"done"`)
	return n.Must("GET", path, "")
}

func TestARenamedColumnEmptiesNoTableFurtherDownTheChain(t *testing.T) {
	slowInParallel(t)
	n := startWithHeat(t, "present")
	n.applySum("daily", "n", "hourly", "day")
	n.awaitText(n.requestRepair("daily"), `"state":"done"`)
	n.awaitRows("daily", "3 final")

	const renamed = "SELECT deviceId, System.Timestamp() AS t, SUM(heat) AS total INTO hourly FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(hour, 1)"
	n.Must("PUT", "/pipelines/hourly", fmt.Sprintf(`{"query":%q,"delay":"1s","repair":"5d"}`, renamed))
	n.remedy("hourly", `{}`)
	n.awaitRows("daily", "3 outdated", "with --force")

	n.applySum("daily", "total", "hourly", "day")
	n.remedy("daily", `{}`)
	n.awaitRows("daily", "3 final")
}
