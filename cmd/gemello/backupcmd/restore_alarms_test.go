package backupcmd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/alarm"
)

// eventLines returns the alarm events as sorted lines of key, state and muted.
func eventLines(n cmdtest.AlarmNode) (lines []string) {
	n.T.Helper()
	for row := range strings.Lines(n.Must(n.T, "alarm", "events", "--json")) {
		var e alarm.Event
		if err := json.Unmarshal([]byte(row), &e); err != nil {
			n.T.Fatal(err)
		}
		lines = append(lines, fmt.Sprint(e.Key, " ", e.State, " ", e.Muted))
	}
	return slices.Sorted(slices.Values(lines))
}

func TestAlarmsOutlastARestoreWithAnyPartitionCount(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--log.partitions", "3")
	kafka, _ := cmdtest.StartSharedLog(t)
	backUp := func(version string) string {
		t.Helper()
		file := filepath.Join(t.TempDir(), "hub.backup")
		n.Must(t, "backup", file, "--with-key")
		if content, err := os.ReadFile(file); err != nil || !strings.HasPrefix(string(content), "gemello backup "+version) {
			t.Fatalf("the backup begins with %.16q, want version %s: %v", content, version, err)
		}
		return file
	}
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		n.Must(t, "device", "create", id)
		n.Must(t, "twin", "patch", id, `{"tags":{"limit":30}}`)
	}
	n.Must(t, "dashboard", "apply", cmdtest.ExampleDashboard)
	backUp("2")

	n.Must(t, "alarm", "topic", "pages")
	n.Must(t, "alarm", "apply", "hot", "--when", "temperature > $twin.tags.limit")
	for _, id := range ids {
		n.Report(id, 35)
	}
	cmdtest.Poll(t, "three alarms", func() bool { return len(n.Alarms()) == len(ids) })
	n.Must(t, "alarm", "ack", "hot", "c", "--note", "on my way")
	n.Must(t, "alarm", "mute", "hot", "b", "--for", "2h")

	for i, flags := range [][]string{{"--log.partitions", "1"}, {"--log.partitions", "4", "--kafka", kafka}} {
		state := []string{"alarm|list|--all|--json", "alarm|topic", "dashboard|export|climate"}
		before, file, data := sortedOutput(t, n.Node, state...), backUp("3"), filepath.Join(t.TempDir(), "data")
		n.Stop()
		cmdtest.MustRestore(t, append([]string{file, "--data", data, "--partitions"}, flags[1:]...)...)
		n = cmdtest.StartAlarmNode(t, data, flags...)
		// These messages race with the start of the engine and of the twin history.
		for _, id := range ids[i:] {
			n.Report(id, 36)
		}
		cmdtest.Poll(t, "the engine", func() bool { code, _, _ := n.Run(t, "", "alarm", "list"); return code == cli.ExitDone })
		present := regexp.MustCompile(`,"present":\{[^}]*\},"presentAt":"[^"]*"`) // those messages may have changed it
		if after := sortedOutput(t, n.Node, state...); present.ReplaceAllString(after, "") != present.ReplaceAllString(before, "") {
			t.Fatalf("after the restore with %v:\n%s\nbefore:\n%s", flags, after, before)
		}
		n.Report(ids[i], 20)
		cmdtest.Poll(t, "the end of an alarm", func() bool { return len(n.Alarms()) == len(ids)-i-1 })
		if got, want := eventLines(n), fmt.Sprint(ids[i], " cleared ", ids[i] == "b"); !slices.Equal(got, []string{want}) {
			t.Errorf("after the restore with %v, the events are %q, want only %q", flags, got, want)
		}
		n.Want("topic list", `(?m)^pages +1 .* alarms$`)
	}
}

func TestARestoreKeepsTheAlarmOfASiteThatHasDevices(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	n.Must(t, "alarm", "apply", "hot", "--when", "temperature > 30", "--key", "$twin.tags.site")
	for _, id := range []string{"milan", "turin"} {
		n.Must(t, "device", "create", id, "--tags", `{"site":"`+id+`"}`)
		n.Report(id, 31)
	}
	cmdtest.Poll(t, "both alarms", func() bool { return len(n.Alarms()) == 2 })
	n.Node = n.Restored(t)
	n.Request(t, []string{"--policy", "iothubowner"}, "PATCH", "/twins/turin", `{"tags":{"site":"rome"}}`)
	cmdtest.Poll(t, "the end of an alarm", func() bool { return len(n.Alarms()) < 2 })
	n.Want("alarm list", "milan")
}
