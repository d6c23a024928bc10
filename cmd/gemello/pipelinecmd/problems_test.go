package pipelinecmd_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestALateReadingIsAProblemUntilARepairCountsIt(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	await := func(want string) {
		t.Helper()
		hubtest.Eventually(t, "the problems "+want, func() bool {
			var list []pipelineapi.Pipeline
			if err := json.Unmarshal([]byte(n.Must(t, "pipeline", "list", "--json")), &list); err != nil {
				t.Fatal(err)
			}

			var got []string
			for _, p := range list {
				for _, problem := range p.Problems {
					got = append(got, p.Name+":"+problem.Code)
				}
			}
			return strings.Join(got, " ") == want
		})
	}

	const query = "SELECT deviceId, SUM(n) AS n INTO %s FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(day, 1)"
	n.Must(t, "device", "create", "d1")
	n.Must(t, "pipeline", "apply", "long", "--repair", "5d", "--query", fmt.Sprintf(query, "a"))
	n.Must(t, "pipeline", "apply", "plain", "--query", fmt.Sprintf(query, "b"))
	n.Must(t, "pipeline", "apply", "short", "--repair", "1d", "--query", fmt.Sprintf(query, "c"))
	n.Expect(t, cli.ExitDone, "SELECT * FROM b", "sql --file - --from 5d", "!warning")
	n.Expect(t, cli.ExitDone, "SELECT * FROM devices", "sql --file - --from 5d", "!warning")

	at := time.Now().UTC().AddDate(0, 0, -3).Format(time.RFC3339)
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", fmt.Sprintf(`{"t":%q,"n":3}`, at))
	await("plain:lateRecords short:outdatedRows")
	n.Expect(t, cli.ExitDone, "", "pipeline list", "1 record arrived late", "rows of c are outdated", "!example", "!first version")
	n.Expect(t, cli.ExitDone, "", "pipeline show short", "run 'gemello pipeline repair short'", "example from")

	// A range without the reading cures nothing.
	n.Must(t, "pipeline", "repair", "plain", "--from", "-1d")
	n.Must(t, "pipeline", "repair", "short")
	await("plain:lateRecords")

	n.Must(t, "pipeline", "repair", "plain", "--from", "-4d")
	await("")
}
