package pipelinecmd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestRepairFillsAndCorrectsAPipelineWithoutTheSetting(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	for days := 2; days <= 4; days++ {
		at := time.Now().UTC().AddDate(0, 0, -days).Format(time.RFC3339)
		n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", fmt.Sprintf(`{"t":%q,"n":%d}`, at, days))
	}
	const query = "SELECT deviceId, System.Timestamp() AS e, SUM(%s) AS n INTO o FROM devices TIMESTAMP BY t %s GROUP BY deviceId, TumblingWindow(day, 1)"
	n.Must(t, "pipeline", "apply", "p", "--query", fmt.Sprintf(query, "n", ""))
	n.Expect(t, cli.ExitDone, "", "pipeline repair p --from -6d --dry-run", "3 rows would change (3 added,", "!still open")
	n.Expect(t, cli.ExitDone, "", "pipeline repair p --from -6d", "3 rows changed (3 added,", "still open", "!warning")
	n.Expect(t, cli.ExitDone, "", "pipeline repair p --from -6d --json", `"added": 0`, `"unchanged": 3`)
	n.Must(t, "pipeline", "apply", "p", "--query", fmt.Sprintf(query, "n * 10", "WHERE n < 4"))
	n.Expect(t, cli.ExitDone, "", "pipeline repair p --from -6d", "3 rows changed (0 added, 2 corrected, 1 withdrawn)")
	n.Expect(t, cli.ExitDone, "", "pipeline repair p --cancel", "canceled")
	n.Expect(t, cli.ExitDone, "", "pipeline show p", "!will be repaired")
	n.Expect(t, cli.ExitDone, "", "audit", "try-repair", "cancel-repair")

	n.Must(t, "pipeline", "apply", "copy", "--query", "SELECT n INTO copies FROM devices")
	n.Expect(t, cli.ExitFailed, "", "pipeline repair copy --from -1d", "no tumbling or hopping window")
	n.Expect(t, cli.ExitFailed, "", "pipeline repair missing --from -1d", "does not exist")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --to -1d", "--to needs --from")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --accept --force", "cannot be combined")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --cancel --dry-run", "cannot be combined")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --from -1d --to -2d", "swap them")

	n.Restored(t).Expect(t, cli.ExitDone, "", "pipeline repair p --cancel --json", `"withdrawn": 1`)
}

func TestTheRemedyForAnEditShowsItsTotalsAndAsksBeforeItLosesValues(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	at := time.Now().UTC().AddDate(0, 0, -2).Format(time.RFC3339)
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", fmt.Sprintf(`{"t":%q,"n":3}`, at))
	sum := func(expression string) string {
		return "SELECT deviceId, SUM(" + expression + ") AS n INTO o FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(day, 1)"
	}
	const apply, repair, query = "pipeline apply p --repair 5d", "pipeline repair p", "sql --file - --from 5d --format jsonl"
	const rows = "SELECT n, $state AS state FROM o"

	// Nothing has marked the late readings before a pipeline has the setting.
	n.Expect(t, cli.ExitDone, sum("n"), "pipeline apply p")
	n.Expect(t, cli.ExitDone, "", repair+" --from -5d", "1 row changed")
	n.Expect(t, cli.ExitDone, sum("n"), apply, "'gemello pipeline repair p'", "'gemello pipeline repair p --accept'")
	hubtest.Eventually(t, "the outdated windows", func() bool { return strings.Contains(n.Must(t, "pipeline", "show", "p"), "had no setting repair") })
	n.Expect(t, cli.ExitDone, "", repair, "0 rows changed")

	n.Expect(t, cli.ExitDone, sum("n * 10"), apply, "'gemello pipeline repair p'", "'gemello pipeline repair p --accept'")
	n.Expect(t, cli.ExitDone, "", repair+" --dry-run", "1 row would change", "TOTAL BEFORE", "o n 3 30")
	n.Expect(t, cli.ExitDone, rows, query, `{"n":3,"state":"outdated"}`, "the query has changed")
	n.Expect(t, cli.ExitDone, "", repair, "1 row changed", "o n 3 30")

	n.Expect(t, cli.ExitDone, sum("missing"), apply)
	n.Expect(t, cli.ExitFailed, "", repair, "1 kept", "empty the column n", "--force", "--accept")
	n.Expect(t, cli.ExitDone, "", repair+" --accept", "accepted")
	n.Expect(t, cli.ExitDone, rows, query, `{"n":30,"state":"final"}`, "!outdated")
	n.Expect(t, cli.ExitDone, "", repair+" --from -5d", "1 value emptied", "o n 30 0")
}
