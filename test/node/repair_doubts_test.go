package node

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// awaitRows waits until a table has some sums with their states, such as "3 final, 4 outdated". The answer must have
// one warning about doubtful rows with the given texts, or no such warning if there are no texts.
func (n repairNode) awaitRows(topic, want string, texts ...string) {
	n.T.Helper()
	var answer string
	defer func() {
		if n.T.Failed() {
			n.T.Logf("the table %s gives %s", topic, answer)
		}
	}()

	hubtest.Eventually(n.T, fmt.Sprintf("the rows %q of %s with the warning %q", want, topic, texts), func() bool {
		_, answer = n.Admin("POST", "/sql", fmt.Sprintf(`{"query":"SELECT n, $state AS state FROM %s ORDER BY t","from":"5d"}`, topic))
		var result struct {
			Rows []struct {
				N     any
				State string
			}
		}
		_ = json.Unmarshal([]byte(answer), &result) // a refusal has no rows

		var rows []string
		for _, row := range result.Rows {
			rows = append(rows, fmt.Sprintf("%v %s", row.N, row.State))
		}
		warnings := strings.Count(answer, `"message":"rows of `+topic)
		lacks := func(text string) bool { return !strings.Contains(answer, text) }
		return strings.Join(rows, ", ") == want && warnings == min(len(texts), 1) && !slices.ContainsFunc(texts, lacks)
	})
}

// remedy requests a repair without a range, and waits for its end in the whole chain.
func (n repairNode) remedy(name, body string) pipelineapi.Repair {
	n.T.Helper()
	r := wiretest.AnswerOf[pipelineapi.Repair](n.Node, "POST", "/pipelines/"+name+"/repairs", body)
	path := func(pipeline string) string { return "/pipelines/" + pipeline + "/repairs/" + r.ID }

	for _, pipeline := range slices.Concat([]string{name}, r.Chain) {
		n.await("GET", path(pipeline), "", `"state":"done"`)
	}
	return wiretest.AnswerOf[pipelineapi.Repair](n.Node, "GET", path(name), "")
}

func TestAnEditedTableSaysWhichRowsAreRightUntilItsOwnerDecides(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	wantTotals := func(r pipelineapi.Repair, before, after float64) {
		t.Helper()
		if want := []pipelineapi.ColumnTotal{{Table: "hourly", Column: "n", Before: before, After: after}}; !slices.Equal(r.Totals, want) {
			t.Errorf("the totals are %+v, want %+v", r.Totals, want)
		}
	}
	n.Device("d")
	n.applySum("hourly", "n", "devices", "hour")
	n.applySum("daily", "n", "hourly", "day")
	n.sendLate(1, 1)
	n.sendLate(5, 2)
	n.awaitRows("hourly", "1 final, 2 final")
	n.awaitRows("daily", "3 final")

	n.applySum("hourly", "10 * n", "devices", "hour")
	n.awaitRows("hourly", "1 outdated, 2 outdated", "outdatedRows", "the query has changed", "gemello pipeline repair hourly")
	n.awaitRows("daily", "3 outdated", "in the pipeline hourly")
	if all := n.Must("POST", "/sql", `{"query":"SELECT * FROM hourly","from":"5d"}`); strings.Contains(all, "$state") {
		t.Errorf("SELECT * gives %s", all)
	}

	wantTotals(n.remedy("hourly", `{"dryRun":true}`), 3, 30)
	n.awaitRows("hourly", "1 outdated, 2 outdated", "the query has changed")
	wantTotals(n.remedy("hourly", `{}`), 3, 30)
	n.awaitRows("hourly", "10 final, 20 final")
	n.awaitRows("daily", "30 final")

	// Only the owner's consent empties a value.
	n.applySum("hourly", "CASE WHEN n > 1 THEN n END", "devices", "hour")
	wantTotals(n.remedy("hourly", `{}`), 30, 12)
	n.awaitRows("hourly", "10 outdated, 2 final", "it would empty the column n", "--force")
	if forced := n.remedy("hourly", `{"force":true}`); forced.Emptied != 1 {
		t.Errorf("the forced repair is %+v", forced)
	}
	n.awaitRows("hourly", "<nil> final, 2 final")
	n.awaitRows("daily", "2 final")

	// Accepted rows stay as they are, even after a late reading.
	n.applySum("hourly", "100 * n", "devices", "hour")
	n.remedy("hourly", `{"accept":true}`)
	n.awaitRows("hourly", "<nil> final, 2 final")
	n.sendLate(5, 4)
	n.awaitRows("hourly", "<nil> final, 2 outdated", "came late")

	wantTotals(n.remedy("hourly", `{}`), 2, 600)
	n.awaitRows("hourly", "<nil> final, 600 final")
	n.awaitRows("daily", "600 final")
}
