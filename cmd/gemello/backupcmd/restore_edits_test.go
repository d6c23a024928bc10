package backupcmd_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/persistence/eventlog"
)

const hourlySums = "SELECT %d * SUM(v) AS v INTO sums FROM input TIMESTAMP BY t GROUP BY TumblingWindow(hour, 1) SELECT v INTO copied FROM input TIMESTAMP BY t"

// startWithOpenSum starts a node whose pipeline has written the first hour, and has 1000 in the second hour.
func startWithOpenSum(t *testing.T) (n cmdtest.AlarmNode, kafka string, log *eventlog.Log) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	kafka, log = cmdtest.StartSharedLog(t)
	n = cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input")
	applySums(n, 1)
	produceValues(t, log, time.Minute, 1)
	produceValues(t, log, 61*time.Minute, 1000)
	wantValues(n, map[string]string{"sums": "1", "copied": "1 1000"})
	return n, kafka, log
}

func applySums(n cmdtest.AlarmNode, factor int) {
	n.T.Helper()
	n.Must(n.T, "pipeline", "apply", "sums", "--late", "2h", "--query", fmt.Sprintf(hourlySums, factor))
}

func deleteInput(t *testing.T, log *eventlog.Log) {
	t.Helper()
	ranges, err := log.Offsets(t.Context(), "input")
	if err == nil {
		err = log.DeleteRecords(t.Context(), "input", 0, ranges[0].High)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// wantOnlyMarked checks that the rows of a topic are incomplete if, and only if, they have a value.
func wantOnlyMarked(n cmdtest.AlarmNode, topic, value string) {
	n.T.Helper()
	for row := range strings.Lines(n.Must(n.T, "tail", topic, "--from", "start", "--follow=false")) {
		if strings.Contains(row, "gemello-incomplete") != strings.Contains(row, `{"v":`+value+`}`) {
			n.T.Errorf("only the row with the value %s must be marked, but topic %s has %s", value, topic, row)
		}
	}
}

func TestAWaitingEditTakesOverInARestore(t *testing.T) {
	for _, target := range []string{"same Kafka", "new Kafka"} {
		t.Run(target, func(t *testing.T) {
			n, kafka, log := startWithOpenSum(t)
			deleteInput(t, log)
			applySums(n, 10)
			cmdtest.Poll(t, "a waiting edit", func() bool {
				return strings.Contains(n.Must(t, "pipeline", "list", "--json"), "takes over at 2020-01-01T02")
			})
			const loss = "sums loses .*previous query"
			want := map[string]string{"sums": "50 70", "copied": "5 7 0"}
			if target == "same Kafka" {
				produceValues(t, log, 62*time.Minute, 3)
				n = restoreInPlace(n, kafka, log, "2", loss)
				produceValues(t, log, 63*time.Minute, 2)
				want = map[string]string{"sums": "1 50 70", "copied": "1 1000 3 2 7 0"}
			} else {
				file, data := backUpAndStop(n, loss)
				if said := cmdtest.MustRestore(t, file, "--dry-run"); !strings.Contains(said, "instead of waiting until 2020-01-01T02") {
					t.Errorf("the dry run printed:\n%s", said)
				}
				kafka, log = cmdtest.StartSharedLog(t)
				cmdtest.MustRestore(t, file, "--data", data, "--kafka", kafka)
				n = cmdtest.StartAlarmNode(t, data, "--kafka", kafka)
				produceValues(t, log, 63*time.Minute, 5)
			}
			produceValues(t, log, 121*time.Minute, 7)
			produceValues(t, log, 181*time.Minute, 0)
			wantValues(n, want)
			wantOnlyMarked(n, "sums", "50")
			wantOnlyMarked(n, "copied", "none")
		})
	}
}

func TestAnEditKeepsTheMarksOfARestore(t *testing.T) {
	n, _, _ := startWithOpenSum(t)
	file, data := backUpAndStop(n, "sums loses its open windows")
	kafka, log := cmdtest.StartSharedLog(t)
	cmdtest.MustRestore(t, file, "--data", data, "--kafka", kafka)
	n = cmdtest.StartAlarmNode(t, data, "--kafka", kafka)
	produceValues(t, log, 62*time.Minute, 5)
	wantValues(n, map[string]string{"copied": "5"})
	applySums(n, 10)
	produceValues(t, log, 121*time.Minute, 7)
	produceValues(t, log, 181*time.Minute, 0)
	wantValues(n, map[string]string{"sums": "50 70"})
	wantOnlyMarked(n, "sums", "50")
	wantOnlyMarked(n, "copied", "none")
}

func TestTheMarksOfALossPassThroughARestoreAndASink(t *testing.T) {
	n, kafka, log := startWithOpenSum(t)
	n.Stop()
	deleteInput(t, log)
	if err := errors.Join(log.DeleteTopics(t.Context(), eventlog.HubTopic("gemello", eventlog.TopicSnapshots)), os.RemoveAll(filepath.Join(n.Data, "cores"))); err != nil {
		t.Fatal(err)
	}
	n = cmdtest.StartAlarmNode(t, n.Data, "--kafka", kafka)
	produceValues(t, log, 62*time.Minute, 5)
	cmdtest.Poll(t, "the loss", func() bool { return strings.Contains(n.Must(t, "pipeline", "list", "--json"), "gemello-incomplete") })
	n = restoreInPlace(n, kafka, log, "2", "continue at their positions")
	produceValues(t, log, 121*time.Minute, 7)
	produceValues(t, log, 181*time.Minute, 0)
	wantValues(n, map[string]string{"sums": "1 5 7"})
	wantOnlyMarked(n, "sums", "5")

	n.Must(t, "topic", "create", "mirror")
	n.Must(t, "sink", "apply", "mirror", "--topic", "sums", "--kafka", "local", "--kafka-topic", "mirror")
	s := n.AwaitSink(t, "mirror", "three rows", func(s sinkapi.Status) bool { return s.Delivered == 3 })
	if !strings.Contains(s.Warning, "without some of its input (1 so far") {
		t.Errorf("the sink's warning is %q", s.Warning)
	}
	wantValues(n, map[string]string{"mirror": "1 5 7"})
	wantOnlyMarked(n, "mirror", "5")
}
