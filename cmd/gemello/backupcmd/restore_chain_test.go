package backupcmd_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

// The restored writer has no row for its lost window, so no marked row tells the reader about the loss.
func TestARestoreMarksTheReadersOfLostWindows(t *testing.T) {
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input")
	code := "add=" + configtest.File(t, "add.js", "function onMessage(self, row) { self.emit({v: row.v}) }")
	n.Must(t, "pipeline", "apply", "hourly", "--late", "2h", "--functions", code, "--query", `
		SELECT SUM(v) AS v, System.Timestamp() AS e INTO hourly
		FROM actor.add(input TIMESTAMP BY t PARTITION BY deviceId) WHERE v > 0 GROUP BY TumblingWindow(hour, 1)`)
	n.Must(t, "pipeline", "apply", "filter", "--query", "SELECT v, e INTO filtered FROM hourly TIMESTAMP BY e")
	n.Must(t, "pipeline", "apply", "chain", "--query", "SELECT SUM(v) AS v INTO chained FROM filtered TIMESTAMP BY e GROUP BY TumblingWindow(hour, 2)")
	produceValues(t, log, time.Minute, 1)
	produceValues(t, log, 61*time.Minute, 2)
	produceValues(t, log, 90*time.Minute, 0)
	n.Must(t, "tail", "filtered", "--from", "start", "--limit", "1")
	n = restoreInPlace(n, kafka, log, "1", "hourly loses the rows that actors have emitted")
	produceValues(t, log, 9*time.Hour, 0)
	n.Want("tail chained --from start --limit 1", `"v":1\b.*gemello-incomplete`)
	n.Want("pipeline show chain --json", "without the rows that pipeline hourly had yet to write")

	// The source still lacks the row, so a repair must not declare the short sum complete.
	const repair = "pipeline repair chain --from 2020-01-01T00:00:00Z --to 2020-01-01T02:00:00Z --json"
	n.Want(repair, `(?s)"changed": 0.*the source filtered lacks rows`)
	n.Want("tail chained --from start --follow=false", `^.*gemello-incomplete.*\n$`)
}

func TestReadersThatCountARowTwiceSaySoAndARepairCuresWindows(t *testing.T) {
	slow(t)
	kafka, log := cmdtest.StartSharedLog(t)
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input", "--partitions", "1")
	n.Must(t, "pipeline", "apply", "fine", "--query", "SELECT deviceId, SUM(v) AS v, System.Timestamp() AS e INTO fine FROM input GROUP BY deviceId, TumblingWindow(second, 1)")
	n.Must(t, "pipeline", "apply", "coarse", "--query", "SELECT SUM(v) AS v INTO coarse FROM fine TIMESTAMP BY e GROUP BY TumblingWindow(second, 2)")
	applyAdder(t, n.Node, "fine")
	produce := func(v int) { produceValues(t, log, time.Since(time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)), v) }

	file := filepath.Join(t.TempDir(), "hub.backup")
	produce(3)
	awaitV(t, n.Node, sumOfV+"coarse", 3)
	n.Must(t, "backup", file, "--with-key")
	produce(4)
	awaitV(t, n.Node, sumOfV+"coarse", 7)
	n.Stop()

	n = restoreFileInPlace(n, file, kafka, log, "2")
	produce(100)
	awaitV(t, n.Node, "SELECT MAX(v) AS v FROM sums", 111, "twice")
	awaitV(t, n.Node, "SELECT COUNT(*) AS v FROM coarse WHERE v >= 100", 1, "twice")

	n.Must(t, "pipeline", "repair", "coarse")
	awaitV(t, n.Node, sumOfV+"coarse", 107)
}
