package features

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
)

func TestARepairKeepsRowsUntilARenamedFieldIsReread(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	n.Device("d")
	nameField := func(name string) {
		text := fmt.Sprintf("{devices: deviceId = 'd', fields: {%s: integer}, drivers: [{select: {%[1]s: n}}]}", name)
		hubtest.Eventually(t, "the gate of types", func() bool {
			status, _ := n.Admin("PUT", "/types/probe", fmt.Sprintf(`{"yaml":%q}`, text))
			return status != http.StatusServiceUnavailable
		})
		n.applySum("hourly", name, "devices", "hour")
	}
	nameField("heat")
	n.sendLate(1, 3)
	n.awaitSum("hourly", 3)

	nameField("warmth")
	n.sendLate(1, 10)
	n.awaitText("/pipelines/hourly", "older readings lack a field that the query reads")
	n.awaitSum("hourly", 3)

	n.Must("POST", "/types/probe/reread", "{}")
	n.awaitSum("hourly", 13)
}
