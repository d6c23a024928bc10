package datacmd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestWrongFlagsOfHistoryAndSQLAreUsageErrors(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for line, want := range map[string]string{
		"history d --from noon":       `"noon"`,
		"history d --from 1h --to 2h": "swap",
		"history d --format table":    "csv, parquet or jsonl",
		"history d --by time":         "arrival or measured",
		"history a/b":                 "'/'",
		"sql":                         "the query is missing",
		"sql -":                       "the query is missing",
		"sql q --file q.sql":          "not both",
		"sql --file missing.sql":      "missing.sql",
		"sql q --to noon":             `"noon"`,
		"sql q --timeout 30":          "--timeout",
		"sql q --timeout 0s":          "--timeout",
		"sql cancel":                  "accepts 1 arg",
		"sql --file list":             "cannot read the query",
		"sql q --limit -1":            "--limit",
		"sql q --output r.xlsx":       "xlsx",
		"sql q --json --format csv":   "--json",
	} {
		if code, _, stderr := f.Run(t, "", strings.Fields(line)...); code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", line, code, stderr, want)
		}
	}
}

func TestHistoryAndSQLOnOneNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--files.keep_free", "1MiB")
	send := func(id, body string) {
		n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", body, "iothub-app-unit", "C")
	}
	for i, id := range []string{"a", "b"} {
		n.Must(t, "device", "create", id)
		n.Must(t, "twin", "patch", id, "--tags", fmt.Sprintf(`{"floor":%d}`, i))
	}
	send("a", `{"temperature": 20.50}`)
	send("b", `{"temperature": 31.5}`)
	n.Must(t, "device", "delete", "b")
	send("a", `{"temperature": 22.5}`)

	code, stdout, stderr := n.Run(t, "", "history", "a", "--from", "7d")
	if lines := strings.Split(stdout, "\n"); code != cli.ExitDone || len(lines) != 3 || !strings.Contains(lines[0], `"body":{"temperature":20.50}`) || !strings.Contains(lines[1], `"unit":"C"`) {
		t.Errorf("history: code %d\n%s%s", code, stdout, stderr)
	}
	if stdout := n.Must(t, "history", "b", "--format", "csv"); !strings.HasPrefix(stdout, "\ufeffdeviceId,EventEnqueuedUtcTime,temperature\r\nb,") {
		t.Errorf("the history of a deleted device: %q", stdout)
	}
	n.Prints(t, cli.ExitFailed, "gemello device list", "history", "typo")

	const hottest = "SELECT TOP 10 deviceId, MAX(temperature) AS hottest FROM devices GROUP BY deviceId ORDER BY hottest DESC"
	if stdout := n.Must(t, "sql", hottest, "--from", "1d"); stdout != "deviceId  hottest\nb         31.5\na         22.5\n" {
		t.Errorf("the table is\n%s", stdout)
	}
	code, stdout, stderr = n.Run(t, hottest, "sql", "--file", "-", "--format", "jsonl", "--limit", "1")
	if code != cli.ExitDone || stdout != `{"deviceId":"b","hottest":31.5}`+"\n" || !strings.Contains(stderr, "warning: the query has more rows") {
		t.Errorf("a query from standard input: code %d\n%s%s", code, stdout, stderr)
	}
	_, _, stderr = n.Run(t, "", "sql", "SELECT deviceId FROM devices WHERE EventEnqueuedUtcTime > '2020-01-02'")
	if !strings.Contains(stderr, "range: records that arrived from 2020-01-02T00:00:00Z to ") {
		t.Errorf("the range is missing: %s", stderr)
	}
	var answer struct{ Rows []struct{ Floor, N int } }
	stdout = n.Must(t, "sql", "SELECT $twin.tags.floor + 5 AS floor, COUNT(*) AS n FROM devices WHERE deviceId = 'a' GROUP BY $twin.tags.floor", "--json")
	if err := json.Unmarshal([]byte(stdout), &answer); err != nil || fmt.Sprint(answer.Rows) != "[{5 2}]" {
		t.Errorf("a query with $twin: %s (%v)", stdout, err)
	}
	cmdtest.NewNumberedTopic(t, n.Info.Kafka, "numbers", 3).Write(t, 4, 0)
	if stdout := n.Must(t, "sql", "SELECT COUNT(*) AS n FROM numbers"); stdout != "n\n4\n" {
		t.Errorf("a query over a topic: %q", stdout)
	}
	n.Prints(t, cli.ExitDone, "ORIGIN", "sql", "list")
	n.Prints(t, cli.ExitFailed, "may have ended", "sql", "cancel", "k3vq7m2xwa")
	n.Prints(t, cli.ExitDone, "31.5", "sql", "--timeout", "1h", hottest)
	n.Prints(t, cli.ExitFailed, "did you mean", "sql", "SELECT * FROM number")
	n.Prints(t, cli.ExitFailed, "internal state", "sql", "SELECT * FROM [gemello.device-log]")

	file := filepath.Join(t.TempDir(), "hottest.parquet")
	n.Prints(t, cli.ExitFailed, "line 1, column", "sql", "SELECT FROM devices", "--output", file)
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) > 0 {
		t.Errorf("a failed query has left %v (%v)", left, err)
	}
	n.Prints(t, cli.ExitDone, "2 rows", "sql", hottest, "--output", file)
	rows, err := parquet.ReadFile[struct {
		Hottest float64 `parquet:"hottest,optional"`
	}](file)
	if err != nil || len(rows) != 2 || rows[0].Hottest != 31.5 {
		t.Errorf("the Parquet file has the rows %v (%v)", rows, err)
	}
}
