package pipelinecmd_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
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
	n.Expect(t, cli.ExitDone, "", "pipeline list", "!will be repaired")
	n.Expect(t, cli.ExitDone, "", "audit", "try-repair", "cancel-repair")

	n.Must(t, "pipeline", "apply", "copy", "--query", "SELECT n INTO copies FROM devices")
	n.Expect(t, cli.ExitFailed, "", "pipeline repair copy --from -1d", "no tumbling or hopping window")
	n.Expect(t, cli.ExitFailed, "", "pipeline repair missing --from -1d", "does not exist")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p", "--from is required")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --cancel --dry-run", "cannot be combined")
	n.Expect(t, cli.ExitUsage, "", "pipeline repair p --from -1d --to -2d", "swap them")

	n.Restored(t).Expect(t, cli.ExitDone, "", "pipeline repair p --cancel --json", `"withdrawn": 1`)
}
