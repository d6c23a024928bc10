package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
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

// repairSum makes the pipeline hourly add up an expression, and returns the result of the remedy.
func (n repairNode) repairSum(expression string) pipelineapi.Repair {
	n.T.Helper()
	n.applySum("hourly", expression, "devices", "hour")
	return n.remedy("hourly", `{}`)
}

func TestTheRemedyEmptiesNoRowHoweverAFieldIsRenamed(t *testing.T) {
	slowInParallel(t)
	for way, rename := range map[string]func(repairNode){
		"in place": func(n repairNode) { n.declare("probe", "warmth") },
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
		for _, sender := range []string{"present", "imported", "deleted", "created again"} {
			if sender == "created again" && way != "in place" {
				continue
			}

			t.Run(way+"/"+sender, func(t *testing.T) {
				t.Parallel()
				n := startWithHeat(t, sender)
				rename(n)
				n.repairSum("warmth")

				// A reading names its type, so a reread of that type also reaches a deleted device.
				isOfType := sender != "imported" && way != "another type"
				if sender == "present" || isOfType {
					n.awaitRows("hourly", "3 outdated", "gemello type reread")
					return
				}

				// No reread reaches these readings.
				n.awaitRows("hourly", "3 outdated", "it would empty the column n")
				n.repairSum("2 * COALESCE(warmth, heat)")
				n.awaitRows("hourly", "6 final")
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

	// A query may also read an added field instead of an old field, as long as no value becomes NULL.
	n.repairSum("COALESCE(damp, 7)")
	n.awaitRows("hourly", "7 final")
}
