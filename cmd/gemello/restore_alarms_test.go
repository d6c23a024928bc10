package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func (n alarmNode) report(id string, temperature int) {
	n.t.Helper()
	n.request(n.t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", fmt.Sprintf(`{"temperature":%d}`, temperature))
}

// eventLines returns the alarm events as sorted lines of key, state and muted.
func (n alarmNode) eventLines() (lines []string) {
	n.t.Helper()
	for row := range strings.Lines(n.must(n.t, "alarm", "events", "--json")) {
		var e alarm.Event
		if err := json.Unmarshal([]byte(row), &e); err != nil {
			n.t.Fatal(err)
		}
		lines = append(lines, fmt.Sprint(e.Key, " ", e.State, " ", e.Muted))
	}
	return slices.Sorted(slices.Values(lines))
}

func TestAlarmsOutlastARestoreWithAnyPartitionCount(t *testing.T) {
	n := startAlarmNode(t, filepath.Join(t.TempDir(), "data"), "--log.partitions", "3")
	kafka, _ := startSharedLog(t)
	backUp := func(version string) string {
		t.Helper()
		file := filepath.Join(t.TempDir(), "hub.backup")
		n.must(t, "backup", file, "--with-key")
		if content, err := os.ReadFile(file); err != nil || !strings.HasPrefix(string(content), "gemello backup "+version) {
			t.Fatalf("the backup begins with %.16q, want version %s: %v", content, version, err)
		}
		return file
	}
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		n.must(t, "device", "create", id)
		n.must(t, "twin", "patch", id, `{"tags":{"limit":30}}`)
	}
	n.must(t, "dashboard", "apply", exampleDashboard)
	backUp("2")

	n.must(t, "alarm", "topic", "pages")
	n.must(t, "alarm", "apply", "hot", "--when", "temperature > $twin.tags.limit")
	for _, id := range ids {
		n.report(id, 35)
	}
	poll(t, "three alarms", func() bool { return len(n.alarms()) == len(ids) })
	n.must(t, "alarm", "ack", "hot", "c", "--note", "on my way")
	n.must(t, "alarm", "mute", "hot", "b", "--for", "2h")

	for i, flags := range [][]string{{"--log.partitions", "1"}, {"--log.partitions", "4", "--kafka", kafka}} {
		state := []string{"alarm|list|--all|--json", "alarm|topic", "dashboard|export|climate"}
		before, file, data := n.sortedOutput(t, state...), backUp("3"), filepath.Join(t.TempDir(), "data")
		n.stop()
		mustRestore(t, append([]string{file, "--data", data, "--partitions"}, flags[1:]...)...)
		n = startAlarmNode(t, data, flags...)
		// These messages race with the start of the engine and of the twin history.
		for _, id := range ids[i:] {
			n.report(id, 36)
		}
		poll(t, "the engine", func() bool { code, _, _ := n.run(t, "", "alarm", "list"); return code == exitDone })
		if after := n.sortedOutput(t, state...); after != before {
			t.Fatalf("after the restore with %v:\n%s\nbefore:\n%s", flags, after, before)
		}
		n.report(ids[i], 20)
		poll(t, "the end of an alarm", func() bool { return len(n.alarms()) == len(ids)-i-1 })
		if got, want := n.eventLines(), fmt.Sprint(ids[i], " cleared ", ids[i] == "b"); !slices.Equal(got, []string{want}) {
			t.Errorf("after the restore with %v, the events are %q, want only %q", flags, got, want)
		}
		n.want("topic list", `(?m)^pages +1 .* alarms$`)
	}
}
