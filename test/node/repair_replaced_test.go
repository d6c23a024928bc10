package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
)

// declare applies a type whose fields all have the value of the member n.
func (n repairNode) declare(name string, fields ...string) {
	n.applyType(name, fmt.Sprintf("devices: deviceId = 'd'\nfields: {%s: integer}\ndrivers: [{select: {%s: n}}]",
		strings.Join(fields, ": integer, "), strings.Join(fields, ": n, ")))
}

// startWithHeat returns a node whose pipeline hourly has added up one reading with a heat of 3.
func startWithHeat(t *testing.T, sender string) repairNode {
	n := startRepairNode(t, "a", historyConfig(t), nil)
	n.Device("d")
	n.nameField("heat")
	if sender == "imported" {
		body := fmt.Sprintf(`{"readings":[{"deviceId":"d","time":%q,"body":{"t":%[1]q,"heat":3}}]}`, time.Now().AddDate(0, 0, -2).Format(time.RFC3339))
		hubtest.Eventually(t, "the gate of imports", func() bool {
			status, _ := n.Admin("POST", "/history/import", body)
			return status == http.StatusOK
		})
	} else {
		n.sendLate(1, 3)
	}
	n.awaitSum("hourly", 3)
	if sender == "deleted" || sender == "created again" {
		n.Must("DELETE", "/devices/d", "")
	}
	if sender == "created again" {
		n.Device("d")
	}
	return n
}

// repairSum makes the pipeline hourly add up an expression, and returns the report of a repair.
func (n repairNode) repairSum(expression string) string {
	n.applySum("hourly", expression, "devices", "hour")
	path := n.requestRepair("hourly")
	n.awaitText(path, `"state":"done"`)
	return n.Must("GET", path, "")
}

func TestARepairKeepsRowsHoweverAFieldIsRenamed(t *testing.T) {
	slowInParallel(t)
	const former = "still have the former field heat"
	for way, rename := range map[string]func(repairNode){
		"type and pipeline created again": func(n repairNode) {
			n.Must("DELETE", "/pipelines/hourly", "")
			n.Must("DELETE", "/types/probe", "")
			n.declare("probe", "warmth")
		},
		"another type": func(n repairNode) {
			n.Must("DELETE", "/types/probe", "")
			n.declare("sensor", "warmth")
		},
		"both names": func(n repairNode) { n.declare("probe", "heat", "warmth") },
		"in steps": func(n repairNode) {
			n.declare("probe", "heat", "glow", "warmth")
			n.applySum("hourly", "COALESCE(glow, heat)", "devices", "hour")
			n.applySum("hourly", "glow", "devices", "hour")
		},
	} {
		for sender, reason := range map[string]string{"present": "gemello type reread", "imported": former, "deleted": former} {
			t.Run(way+"/"+sender, func(t *testing.T) {
				t.Parallel()
				n := startWithHeat(t, sender)
				rename(n)
				if report := n.repairSum("warmth"); !strings.Contains(report, reason) {
					t.Fatalf("the repair has not kept the row: %s", report)
				}
				n.awaitSum("hourly", 3)
				if reason == former {
					n.repairSum("2 * COALESCE(warmth, heat)")
					n.awaitSum("hourly", 6)
				}
			})
		}
	}
}

func TestAnAddedFieldBlocksNoRepair(t *testing.T) {
	slowInParallel(t)
	n := startWithHeat(t, "imported")
	n.Must("DELETE", "/types/probe", "")
	n.declare("probe", "heat", "damp", "wind")
	n.repairSum("heat + COALESCE(damp, 1)")
	n.awaitSum("hourly", 4)

	// A field cannot replace a field that the query had dropped before.
	n.repairSum("5")
	n.repairSum("COALESCE(wind, 6)")
	n.awaitSum("hourly", 6)

	// Deleting the pipeline ends a false suspicion.
	n.repairSum("heat")
	wantTexts(t, n.repairSum("COALESCE(damp, 7)"), "still have the former field heat")
	n.Must("DELETE", "/pipelines/hourly", "")
	n.repairSum("COALESCE(damp, 7)")
	n.awaitSum("hourly", 7)
}
