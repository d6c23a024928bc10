package datacmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestWrongFlagsOfHistoryImportAndDeleteAreUsageErrors(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for line, want := range map[string]string{
		"history import f --zone Mars":     "--zone",
		"history import f --dates dmy":     "day-first or month-first",
		"history import f --decimal ,":     "point or comma",
		"history import f --device a/b":    "'/'",
		"history import --device d":        "history import FILE",
		"history delete a/b":               "'/'",
		"history delete d --from 1h":       "--from",
		"history delete a b":               "history delete DEVICE",
		"history import --from noon":       `"noon"`, // these print the history of a device
		"history --to 2h delete --from 1h": "swap",
	} {
		if code, _, stderr := f.Run(t, "", strings.Fields(line)...); code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", line, code, stderr, want)
		}
	}
}

func TestHistoryImportAndDeleteOnOneNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "data"), "--files.keep_free", "1MiB")
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	n.Prints(t, cli.ExitUsage, "usage: gemello history import FILE", "history", "import")
	n.Must(t, "device", "create", "import")
	n.Must(t, "device", "create", "delete")
	n.Must(t, "type", "apply", "-f", write("type.yaml", `name: room
devices: "deviceId = 'import'"
fields:
  temperature: {type: number, max: 80}
  heating: {type: boolean}
  firmware: {type: text}
`))
	const sheet = "Export of the cellar\nDatum;Temperature;heating;firmware;other\n01.02.2024 10:00;21;on;1.10;0,5\n01.02.2024 10:00;21;on;1.10;0,5\n13.02.2024 10:00;999;maybe;;x\n"
	args := []string{"history", "import", write("cellar.csv", sheet), "--device", "import", "--zone", "Europe/Rome"}
	n.Prints(t, cli.ExitDone, "nothing was imported", append(args, "--dry-run")...)
	n.Prints(t, cli.ExitFailed, "line 6: the time 2099-01-01T00:00:00Z is in the future", "history", "import", write("bad.csv", sheet+"2099-01-01;1\n"), "--device", "import", "--zone", "UTC")
	code, stdout, stderr := n.Run(t, "", args...)
	if code != cli.ExitDone || !strings.HasPrefix(stdout, "imported 3 readings of 1 device, from 2024-02-01T09:00:00Z to ") || !strings.Contains(stderr, "1 value of the field temperature did not fit") {
		t.Errorf("the import: code %d\n%s%s", code, stdout, stderr)
	}
	n.Prints(t, cli.ExitDone, "imported 0, and skipped 3", args...)
	n.Prints(t, cli.ExitDone, "the imported readings go back to 2024-02-01T09:00:00Z", "status")
	const first = `{"time":"2024-02-01T09:00:00.000Z","body":{"temperature":21.0,"heating":true,"firmware":"1.10","other":0.5}}` + "\n"
	if got := n.Must(t, "history", "import", "--from", "start"); got != first+first+`{"time":"2024-02-13T09:00:00.000Z","body":{"temperature":null,"heating":null,"other":"x"}}`+"\n" {
		t.Errorf("the history is\n%s", got)
	}

	// More days than one request may have, and a message of the device itself. The numbers have fractions,
	// because an export as Parquet makes every number a float.
	var days strings.Builder
	for i := range 120 {
		fmt.Fprintf(&days, `{"device":"delete","ts":%d,"n":%d.5,"gps":{"x":1.5}}`+"\n", time.Date(2023, 1, 1+i, 0, 0, 0, 0, time.UTC).Unix(), i)
	}
	if code, stdout, stderr := n.Run(t, days.String(), "history", "import", "-"); code != cli.ExitDone {
		t.Fatalf("the import from standard input: code %d\n%s%s", code, stdout, stderr)
	}
	n.Request(t, []string{"--device", "delete"}, "POST", "/devices/delete/messages/events", "=not JSON")
	want := n.Must(t, "history", "delete", "--from", "start")
	for _, format := range []string{"jsonl", "csv", "parquet"} {
		file := filepath.Join(dir, "export."+format)
		n.Must(t, "history", "delete", "--from", "start", "--output", file)
		n.Prints(t, cli.ExitDone, "the hub does not know 1 device", "history", "import", file, "--device", format)
		if got := n.Must(t, "history", format, "--from", "start"); got != want || strings.Count(got, "\n") != 121 {
			t.Errorf("the export as %s has come back as\n%.400s\nwant\n%.400s", format, got, want)
		}
	}

	n.Prints(t, cli.ExitDone, "deleted the history and the latest values of delete", "history", "delete", "delete")
	n.Prints(t, cli.ExitDone, "deleted the history and the latest values of csv", "history", "delete", "csv")
	n.Prints(t, cli.ExitDone, "check the spelling", "history", "delete", "cvs")
	if got := n.Must(t, "sql", "SELECT deviceId FROM devices GROUP BY deviceId ORDER BY deviceId", "--from", "start"); got != "deviceId\nimport\njsonl\nparquet\n" {
		t.Errorf("after the deletions, the devices are\n%s", got)
	}
}

func TestARawImportGoesThroughTheDriverAndCanBeUndone(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir(), "--files.keep_free", "1MiB")
	n.Must(t, "device", "create", "d")
	n.Expect(t, cli.ExitDone, `name: room
devices: "deviceId = 'd'"
fields:
  temperature: {type: number, max: 80}
  humidity: {type: number}
drivers:
  - {time: ts, max_age: 1d, select: {temperature: "(temperature - 32) / 1.8"}}
`, "type apply -f -")
	run := func(file, flags string, texts ...string) string {
		t.Helper()
		code, stdout, stderr := n.Run(t, file, strings.Fields("history import - --device d --zone America/Chicago "+flags)...)
		for _, text := range texts {
			if text, unwanted := strings.CutPrefix(text, "!"); code != cli.ExitDone || strings.Contains(stdout+stderr, text) == unwanted {
				t.Errorf("%q %s: code %d, wrong about %q\n%s%s", file, flags, code, text, stdout, stderr)
			}
		}
		return stdout
	}
	const file = "ts,temperature\n2024-02-01 04:00,77\n"
	run("ts,humidity\n1706781600,5\n", "--dry-run", "!warning", "limited users")
	run("ts,other\n1706781600,5\n", "--dry-run", "no column fills a field")
	run(file+"2024-02-01 05:00,999\n", "--raw --dry-run", `"temperature":25`, "1 problem with temperature (outOfRange)", "1 of 2 rows filled no field")
	run(file, "", "would convert temperature", "expire")
	_, id, _ := strings.Cut(run(file, "--raw", "imported 1 reading", "!warning", "!limited users"), "imports undo ")
	id, flags, _ := strings.Cut(id, " ")
	if !strings.HasPrefix(flags, "--data ") {
		t.Errorf("the advised undo does not select the node: %q", flags)
	}
	query := []string{"sql", "SELECT temperature AS t, DATEPART(hour, $time) AS h FROM devices", "--from", "start", "--format", "jsonl"}
	if got := n.Must(t, query...); strings.Replace(got, ".0", "", 1) != `{"t":25,"h":10}`+"\n" {
		t.Errorf("the readings are %s", got)
	}
	n.Prints(t, cli.ExitDone, id, "history", "imports")
	n.Must(t, "history", "correct", "d", "--at", "2024-02-01T10:00Z", "temperature=26", "--reason", "typo")
	n.Expect(t, cli.ExitDone, "", "history imports undo "+id, "removed 1 reading", "the removed readings had 1 correction")
	n.Prints(t, cli.ExitFailed, "no import has the ID", "history", "imports", "undo", id)
	if got := n.Must(t, query...); got != "" {
		t.Errorf("after the undo, the readings are %s", got)
	}
}
