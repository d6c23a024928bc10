package backupcmd_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestARestoreMarksTheRowsOfLostWindows(t *testing.T) {
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input")
	n.Must(t, "pipeline", "apply", "sums", "--late", "2h", "--query", "SELECT SUM(v) AS v INTO sums FROM input TIMESTAMP BY t GROUP BY TumblingWindow(hour, 1)")
	produceValues(t, log, time.Minute, 1)
	produceValues(t, log, 61*time.Minute, 1000)
	wantValues(n, map[string]string{"sums": "1"})
	file, data := backUpAndStop(n, "sums loses its open windows")

	kafka, log = cmdtest.StartSharedLog(t)
	cmdtest.MustRestore(t, file, "--data", data, "--kafka", kafka)
	n = cmdtest.StartAlarmNode(t, data, "--kafka", kafka)
	produceValues(t, log, 62*time.Minute, 5)
	produceValues(t, log, 121*time.Minute, 7)
	produceValues(t, log, 181*time.Minute, 0)
	wantValues(n, map[string]string{"sums": "5 7"})
	for row := range strings.Lines(n.Must(t, "tail", "sums", "--from", "start", "--follow=false")) {
		if strings.Contains(row, "gemello-incomplete") != strings.Contains(row, `{"v":5}`) {
			t.Errorf("only the row with the value 5 must be marked, but got %s", row)
		}
	}
}
