package backupcmd_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// restoreInPlace follows the manual's steps for another number of partitions on the same Kafka.
func restoreInPlace(n cmdtest.AlarmNode, kafka string, log *eventlog.Log, partitions, pattern string) cmdtest.AlarmNode {
	n.T.Helper()
	file, _ := backUpAndStop(n, pattern)
	return restoreFileInPlace(n, file, kafka, log, partitions)
}

// restoreFileInPlace replaces a stopped hub by a backup file.
func restoreFileInPlace(n cmdtest.AlarmNode, file, kafka string, log *eventlog.Log, partitions string) cmdtest.AlarmNode {
	n.T.Helper()
	data := filepath.Join(n.T.TempDir(), "data")
	own, err := log.TopicNames(n.T.Context())
	own = slices.DeleteFunc(own, func(name string) bool { return !strings.HasPrefix(name, "gemello.") })
	if err != nil || log.DeleteTopics(n.T.Context(), own...) != nil {
		n.T.Fatalf("cannot delete %v: %v", own, err)
	}
	cmdtest.MustRestore(n.T, file, "--data", data, "--kafka", kafka, "--partitions", partitions)
	return cmdtest.StartAlarmNode(n.T, data, "--kafka", kafka, "--log.partitions", partitions)
}

// wantValues waits for rows with the only column v, and compares their values in any order.
func wantValues(n cmdtest.AlarmNode, byTopic map[string]string) {
	n.T.Helper()
	for topic, values := range byTopic {
		var got []string
		want := slices.Sorted(strings.FieldsSeq(values))
		cmdtest.Poll(n.T, "the values "+values+" in "+topic, func() bool {
			_, out, _ := n.Run(n.T, "", "tail", topic, "--from", "start", "--follow=false", "--values")
			got = slices.Sorted(strings.FieldsSeq(strings.NewReplacer(`{"v":`, "", "}", "").Replace(out)))
			return len(got) >= len(want)
		})
		if !slices.Equal(got, want) {
			n.T.Errorf("topic %s has the values %v, want %v", topic, got, want)
		}
	}
}

// produceValues writes one value to each partition of the topic "input", at a time in 2020.
func produceValues(t *testing.T, log *eventlog.Log, after time.Duration, values ...int) {
	t.Helper()
	at := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC).Add(after)
	var records []eventlog.Record
	for p, v := range values {
		value := fmt.Appendf(nil, `{"deviceId":"d%d","site":"s","t":%q,"v":%d}`, p, at.Format(time.RFC3339Nano), v)
		records = append(records, eventlog.Record{Topic: "input", Partition: int32(p), Key: fmt.Append(nil, "d", p), Value: value, Timestamp: at})
	}
	term, err := log.NewTerm(t.Context(), "producer", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	if err := term.Commit(t.Context(), records); err != nil {
		t.Fatal(err)
	}
}

func TestARestoreOnTheSameKafkaRepeatsAndLosesNoRow(t *testing.T) {
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input", "--partitions", "2")
	code := configtest.File(t, "add.js", "function onMessage(self, row) { self.state.v = (self.state.v ?? 0) + row.v; self.emit(self.state) }")
	n.Must(t, "pipeline", "apply", "many", "--late", "2h", "--functions", "add="+code, "--query", `
		SELECT v INTO copied FROM input
		SELECT SUM(v) AS v INTO keyed FROM input TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(hour, 1)
		SELECT SUM(v) AS v INTO ahead FROM input TIMESTAMP BY t OVER deviceId GROUP BY deviceId, TumblingWindow(hour, 1)
		SELECT SUM(v) AS v INTO shuffled FROM input TIMESTAMP BY t GROUP BY site, HoppingWindow(hour, 2, 1)
		SELECT SUM(v) AS v, System.Timestamp() AS e INTO hourly FROM input TIMESTAMP BY t GROUP BY site, TumblingWindow(hour, 1)
		SELECT v INTO added FROM actor.add(input TIMESTAMP BY t PARTITION BY site)`)
	n.Must(t, "pipeline", "apply", "chain", "--query", "SELECT SUM(v) AS v INTO chained FROM hourly TIMESTAMP BY e GROUP BY TumblingWindow(hour, 2)")
	for hour, v := range []int{1, 2, 4, 8} {
		produceValues(t, log, time.Duration(hour)*time.Hour+time.Minute, v, 100*v)
	}
	wantValues(n, map[string]string{"chained": "303", "ahead": "1 100 2 200 4 400"})
	n = restoreInPlace(n, kafka, log, "3", "many loses the rows that are waiting for its actors, unless you restore on the same Kafka")
	produceValues(t, log, 3*time.Hour+2*time.Minute, 16, 1600)
	produceValues(t, log, 9*time.Hour+time.Minute, 0, 0)
	wantValues(n, map[string]string{
		"copied":   "1 100 2 200 4 400 8 800 16 1600 0 0",
		"keyed":    "1 100 2 200 4 400 24 2400",
		"ahead":    "1 100 2 200 4 400 24 2400",
		"shuffled": "101 303 606 2828 2424",
		"added":    "1 101 103 303 307 707 715 1515 1531 3131",
		"chained":  "303 2828",
	})
}

func TestAWindowThatSilenceClosedStaysClosedThroughRestores(t *testing.T) {
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--kafka", kafka)
	n.Must(t, "topic", "create", "input")
	n.Must(t, "pipeline", "apply", "sums", "--late", "1s", "--query", "SELECT SUM(v) AS v INTO sums FROM input TIMESTAMP BY t GROUP BY TumblingWindow(hour, 1)")
	produceValues(t, log, time.Hour-time.Millisecond, 1)
	wantValues(n, map[string]string{"sums": "1"})
	n = restoreInPlace(n, kafka, log, "1", "continue at their positions")
	n = restoreInPlace(n, kafka, log, "1", "continue at their positions")
	produceValues(t, log, time.Hour-time.Millisecond, 2) // it is late, so it counts in the next window
	produceValues(t, log, 150*time.Minute, 0)
	wantValues(n, map[string]string{"sums": "1 2"})
}

func TestARestoreKeepsTopicSettingsAndNamesLostWindows(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "topic", "create", "daily", "--retention", "400d", "--partitions", "3")
	n.Must(t, "topic", "create", "prices", "--compacted")
	n.Must(t, "topic", "set", "gemello.events", "--retention", "30d")
	n.Must(t, "device", "create", "a")
	n.Must(t, "pipeline", "apply", "sums", "--query", "SELECT COUNT(*) AS n INTO daily FROM devices GROUP BY deviceId, HoppingWindow(day, 2, 1)")
	n.Request(t, []string{"--device", "a"}, "POST", "/devices/a/messages/events", "{}")
	const loss = "warning: in a restore, pipeline sums loses its open windows\n"
	file, data := backUpAndStop(n, loss+"$")
	if said := cmdtest.MustRestore(t, file, "--dry-run"); !strings.Contains(said, loss) || strings.Count(said, "warning") != 1 {
		t.Errorf("the dry run printed:\n%s", said)
	}
	cmdtest.MustRestore(t, file, "--data", data)
	n = cmdtest.StartAlarmNode(t, data, "--log.retention", "9d")
	n.Want("topic show daily", `(?s)partitions +3.*400d`)
	n.Want("topic show prices --json", `"compacted": true`)
	n.Want("topic show gemello.events", `30d`)
	n.Want("topic show gemello.late", `9d`)
	n.Want("pipeline list --json", `restored from a backup .* without its open windows`)
}

func TestARestoreWarnsOfTheMovesThatItUndoes(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "pipeline", "apply", "bills", "--query", "SELECT COUNT(*) AS n INTO bills FROM devices GROUP BY $twin.tags.customer, TumblingWindow(day, 1)")
	const warning = "the restore has undone any changes of twins"
	file, data := backUpAndStop(n, "")
	if said := cmdtest.MustRestore(t, file, "--data", data); !strings.Contains(said, warning) {
		t.Errorf("the restore printed:\n%s", said)
	}
	cmdtest.StartAlarmNode(t, data).Want("pipeline list --json", warning)
}
