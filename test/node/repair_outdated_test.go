package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
)

func TestARepairKeepsRowsUntilARenamedFieldIsReread(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	n.Device("d")
	n.nameField("heat")
	n.sendLate(1, 3)
	n.awaitSum("hourly", 3)

	n.nameField("warmth")
	n.sendLate(1, 10)
	n.awaitText("/pipelines/hourly", "older readings lack a field that the query reads")
	n.awaitText(n.requestRepair("hourly"), `"state":"done"`)
	n.awaitSum("hourly", 3)
	n.applySum("daily", "n", "hourly", "day")
	n.applySum("bill", "n", "daily", "day")
	for _, reader := range []string{"daily", "bill"} {
		n.awaitText("/pipelines/"+reader, "which writes topic hourly, could not repair some windows")
	}

	n.Must("POST", "/types/probe/reread", "{}")
	n.awaitSum("hourly", 13)
	hubtest.Eventually(t, "the end of the warnings", func() bool {
		_, answer := n.Admin("GET", "/pipelines", "")
		return strings.Contains(answer, "hourly") && !strings.Contains(answer, "could not repair")
	})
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

func TestARepairKeepsRowsWhoseReadingsCannotBeReread(t *testing.T) {
	slowInParallel(t)
	for _, sender := range []string{"imported", "deleted", "created again"} {
		t.Run(sender, func(t *testing.T) {
			t.Parallel()
			n := startWithHeat(t, sender)
			n.nameField("warmth")
			n.awaitText(n.requestRepair("hourly"), "still have the former field heat")
			n.awaitSum("hourly", 3)

			n.applySum("hourly", "2 * COALESCE(warmth, heat)", "devices", "hour")
			n.requestRepair("hourly")
			n.awaitSum("hourly", 6)
		})
	}
}
