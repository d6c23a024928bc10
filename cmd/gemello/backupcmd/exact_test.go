package backupcmd_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

const sumOfV = "SELECT SUM(v) AS v FROM "

func slow(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
}

func sendV(t *testing.T, n *cmdtest.Node, v int) {
	t.Helper()
	n.Request(t, []string{"--device", "pump"}, "POST", "/devices/pump/messages/events", fmt.Sprintf(`{"v":%d}`, v))
}

// awaitV waits until a query gives one value, with warnings that contain all parts, and returns those warnings.
func awaitV(t *testing.T, n *cmdtest.Node, query string, want int, parts ...string) (warnings string) {
	t.Helper()
	var rows string
	defer func() {
		if t.Failed() {
			t.Logf("the last answer:\n%s%s", rows, warnings)
		}
	}()

	cmdtest.Poll(t, fmt.Sprint(want, " from ", query), func() bool {
		_, rows, warnings = n.Run(t, "", "sql", query, "--format", "jsonl")
		isMissing := func(part string) bool { return !strings.Contains(warnings, part) }
		return rows == fmt.Sprintf("{\"v\":%d}\n", want) && !slices.ContainsFunc(parts, isMissing)
	})
	return warnings
}

// applyAdder applies the pipeline sums, whose actor emits the sum of all values so far.
func applyAdder(t *testing.T, n *cmdtest.Node, source string) {
	t.Helper()
	code := configtest.File(t, "add.js", `function onMessage(self, row) { self.state.v = (self.state.v ?? 0) + row.v; self.emit({v: self.state.v}) }`)
	n.Must(t, "pipeline", "apply", "sums", "--functions", "add="+code, "--query", "SELECT v INTO sums FROM actor.add("+source+" PARTITION BY deviceId)")
}

// restoreExact restores the newest backup of a node, and starts the restored hub.
func restoreExact(t *testing.T, old *cmdtest.Node, location string, flags []string, serveFlags ...string) *cmdtest.Node {
	t.Helper()
	data := filepath.Join(t.TempDir(), "restored")
	cmdtest.MustRestore(t, append([]string{location, "--data", data, "--key-file", filepath.Join(old.Data, "hub.key")}, flags...)...)
	return cmdtest.StartNode(t, data, serveFlags...)
}

func TestARestoredHubHasAllOfTheBackupAndNamesItsLoss(t *testing.T) {
	t.Parallel()
	location := t.TempDir()
	old := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	old.Must(t, "device", "create", "pump")
	old.Must(t, "update", "add", "fw", "2.0", configtest.File(t, "fw.bin", "firmware"))
	applyAdder(t, old, "devices")
	sendV(t, old, 1)
	sendV(t, old, 2)
	backedUp := etagOf(t, old, "pump")
	old.Expect(t, cli.ExitDone, "", "backup --to "+location, "backup 1 of hub gemello", "keep a copy of the file hub.key")

	sendV(t, old, 40)
	old.Must(t, "twin", "patch", "pump", "--tags", `{"lost":true}`)
	lost := etagOf(t, old, "pump")
	old.Stop()

	n := restoreExact(t, old, location, nil)
	sendV(t, n, 100)
	awaitV(t, n, sumOfV+"devices", 103, "restored")

	const newestSum = "SELECT MAX(v) AS v FROM sums"
	awaitV(t, n, newestSum, 103, "the state of the actors lacks")
	n.Must(t, "pipeline", "repair", "sums", "--accept")
	cmdtest.Poll(t, "the end of the warning", func() bool { return !strings.Contains(awaitV(t, n, newestSum, 103), "actors") })

	for range 2 {
		if etag := etagOf(t, n, "pump"); etag == backedUp || etag == lost {
			t.Errorf("the ETag %s is valid again", etag)
		}
		n.Must(t, "twin", "patch", "pump", "--tags", `{"new":true}`)
	}

	before, _ := os.ReadFile(old.Info.CA)
	if after, err := os.ReadFile(n.Info.CA); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the hub has another CA: %v", err)
	}
	if images, _ := filepath.Glob(filepath.Join(n.Data, "files", "*", "fw", "*", "*")); len(images) == 0 {
		t.Error("the hub lacks its update image")
	}
}

func TestBadLocationsKeysAndFilesChangeNothing(t *testing.T) {
	slow(t)
	location, data := t.TempDir(), filepath.Join(t.TempDir(), "restored")
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	key := filepath.Join(n.Data, "hub.key")

	wantRefusal := func(want string, args ...string) {
		t.Helper()
		code, _, stderr := cmdtest.Shell{}.Run(t, args...)
		if code == cli.ExitDone || !strings.Contains(stderr, want) {
			t.Errorf("%v: exit code %d, %s; want %q", args, code, stderr, want)
		}
		if _, err := os.Stat(data); err == nil {
			t.Fatalf("%v has left a directory", args)
		}
	}
	wantRefusal("mount its disk", "backup", "--data", n.Data, "--to", filepath.Join(location, "missing"))
	wantRefusal("which the backup copies", "backup", "--data", n.Data, "--to", filepath.Join(n.Data, "log"))
	wantRefusal("no complete backup", "restore", location, "--data", data)

	n.Must(t, "backup", "--to", location)
	other := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "other"))
	wantRefusal("another hub", "backup", "--data", other.Data, "--to", location)
	wantRefusal("--key-file", "restore", location, "--data", data)
	wantRefusal("--without-key", "restore", location, "--data", data)
	wantRefusal("the key is not that of hub", "restore", location, "--data", data, "--key-file", filepath.Join(other.Data, "hub.key"))
	wantRefusal("no backup has the number 2", "restore", location, "--data", data, "--key-file", key, "--at", "2")
	wantRefusal("keeps its log and its partitions", "restore", location, "--data", data, "--partitions", "4")

	objects, _ := filepath.Glob(filepath.Join(location, "objects", "*", "*"))
	if err := os.WriteFile(objects[0], []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	wantRefusal("1 of 1 backup cannot be restored", "backup", "verify", location)
	wantRefusal("nothing was restored", "restore", location, "--data", data, "--key-file", key)
}

func TestAnEarlierBackupIsRestoredAndHeld(t *testing.T) {
	slow(t)
	location := t.TempDir()
	old := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	offered := func(n *cmdtest.Node) bool { return strings.Contains(n.Must(t, "twin", "get", "pump"), "gemelloUpdate") }
	old.Must(t, "device", "create", "pump")
	old.Must(t, "update", "add", "fw", "2.0", configtest.File(t, "fw.bin", "firmware"))
	old.Must(t, "campaign", "create", "c", "--update", "fw:2.0", "--where", "deviceId = 'pump'", "--stages", "100%")
	old.Must(t, "job", "create-method", "later", "reboot", "--where", "deviceId = 'pump'", "--start", "2099-01-01T00:00:00Z")
	old.Must(t, "command", "send", "pump", "--body", "open", "--message-id", "old-command")
	cmdtest.Poll(t, "the offer", func() bool { return offered(old) })
	old.Must(t, "backup", "--to", location)
	old.Must(t, "device", "delete", "pump")
	old.Must(t, "backup", "--to", location)
	old.Stop()

	n := restoreExact(t, old, location, []string{"--at", "1", "--hold"})
	if offered(n) {
		t.Error("the held campaign still offers its image")
	}
	n.Expect(t, cli.ExitDone, "", "campaign show c --json", `"status": "paused"`)
	n.Expect(t, cli.ExitDone, "", "job show later --json", `"status": "cancelled"`)
	n.Expect(t, cli.ExitDone, "", "command list pump", "!old-command")

	n.Must(t, "campaign", "resume", "c")
	cmdtest.Poll(t, "the offer of the resumed campaign", func() bool { return offered(n) })
}

func TestOnlyARealRestoreTouchesTheExternalHistory(t *testing.T) {
	slow(t)
	location, history, sinkFolder := t.TempDir(), t.TempDir(), t.TempDir()
	flags := []string{"--history.location", history, "--archive.dir", sinkFolder}
	importV := func(n *cmdtest.Node, v int) {
		t.Helper()
		n.Must(t, "history", "import", configtest.File(t, "old.csv", fmt.Sprintf("time,v\n%s,%d\n", hoursAgo(v), v)), "--device", "pump")
	}

	old := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), flags...)
	old.Must(t, "device", "create", "pump")
	old.Must(t, "sink", "apply", "copy", "--topic", "gemello.events", "--files", "copy")
	importV(old, 1)
	old.Must(t, "backup", "--to", location)
	importV(old, 2)

	rehearsal := restoreExact(t, old, location, []string{"--rehearse"}, append(flags, "--backup.location", location)...)
	importV(rehearsal, 8)
	awaitV(t, rehearsal, sumOfV+"devices", 9)
	rehearsal.Expect(t, cli.ExitDone, "", "sink list", "paused")
	if code, _, stderr := rehearsal.Run(t, "", "backup", "--to", location); code == cli.ExitDone || !strings.Contains(stderr, "rehearses") {
		t.Errorf("a backup of the rehearsal: exit code %d, %s", code, stderr)
	}
	rehearsal.Stop()
	awaitV(t, old, sumOfV+"devices", 3)
	old.Stop()

	continued := restoreExact(t, old, location, nil, flags...)
	awaitV(t, continued, sumOfV+"devices", 3)
	continued.Stop()

	withNewDisk := restoreExact(t, old, location, nil, "--history.location", t.TempDir())
	awaitV(t, withNewDisk, sumOfV+"devices", 1)
}

func hoursAgo(hours int) string {
	return time.Now().Add(-time.Duration(hours) * time.Hour).UTC().Format(time.RFC3339)
}

func TestAScheduledBackupThatFailsIsAProblemUntilOneSucceeds(t *testing.T) {
	slow(t)
	location := filepath.Join(t.TempDir(), "disk")
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--backup.location", location, "--backup.every", "1s")
	token, _ := n.CreateUser(t, "ada", "--role", "admin")
	await := func(problem int, status string) {
		t.Helper()
		cmdtest.Poll(t, status+" in the status", func() bool {
			_, metrics := n.Get(t, token, "/metrics")
			_, out, _ := n.Run(t, "", "status")
			return strings.Contains(out, status) && strings.Contains(metrics, fmt.Sprintf(`gemello_backup_problem{problem="failing"} %d`, problem))
		})
	}
	await(1, "create it, or mount its disk")

	if err := os.Mkdir(location, 0o700); err != nil {
		t.Fatal(err)
	}
	await(0, " old, in "+location)
	n.Stop()

	if code, out, _ := (cmdtest.Shell{}).Run(t, "backup", "list", location); code != cli.ExitDone || !strings.Contains(out, "scheduled") {
		t.Errorf("the list: exit code %d\n%s", code, out)
	}
}

func TestABackfillAcrossARestoreSaysWhatItLacks(t *testing.T) {
	slow(t)
	location := t.TempDir()
	old := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	old.Must(t, "device", "create", "pump")
	sendV(t, old, 1)
	old.Must(t, "backup", "--to", location)
	sendV(t, old, 40)
	old.Stop()

	n := restoreExact(t, old, location, nil)
	sendV(t, n, 100)
	n.Must(t, "pipeline", "apply", "sums", "--from", "start", "--query", "SELECT SUM(v) AS v INTO sums FROM devices GROUP BY TumblingWindow(second, 1)")
	awaitV(t, n, sumOfV+"sums", 101, "restore")
}
