package pipelinecmd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestBackfillsLeaveImportsAndCorrectedRowsToRepairs(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "m")
	noon := time.Now().UTC().Truncate(24 * time.Hour).Add(-36 * time.Hour)
	n.Expect(t, 0, fmt.Sprintf("time,litres\n%s,7\n", noon.Format(time.RFC3339)), "history import - --device m")
	total := func(topic, want string) {
		t.Helper()
		cmdtest.Poll(t, want+" litres in "+topic, func() bool {
			_, out, _ := n.Run(t, "", "sql", "--from", "10d", "--json", "SELECT SUM(litres) AS litres FROM "+topic)
			return strings.Contains(out, `"litres":`+want+"}")
		})
	}

	wrong := strings.Replace(hourlyLitres, "SUM(litres)", "SUM(litres * 10)", 1)
	n.Expect(t, 0, wrong, "pipeline apply hourly --from -5d", "lacks the imported readings", "gemello pipeline repair hourly --from")
	n.Must(t, "pipeline", "repair", "hourly", "--from", "-5d")
	total("hourly", "70")
	n.Expect(t, 0, hourlyLitres, "pipeline apply hourly")
	n.Must(t, "pipeline", "repair", "hourly", "--from", "-5d")

	const reader = "SELECT deviceId, SUM(litres) AS litres INTO %s FROM hourly TIMESTAMP BY e GROUP BY deviceId, %s(day, 1)"
	n.Expect(t, 0, fmt.Sprintf(reader, "daily", "TumblingWindow"), "pipeline apply daily --from start", "a repair follows")
	total("daily", "7")
	n.Expect(t, 0, fmt.Sprintf(reader, "sliding", "SlidingWindow"), "pipeline apply sliding --from start", "may count outdated versions")
}
