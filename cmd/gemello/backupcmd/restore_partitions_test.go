package backupcmd_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/cmd/gemello/backupcmd"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

func openBackup(t *testing.T, file string) *os.File {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

// plannedTarget returns the target of a restore, without a directory or a Kafka.
func plannedTarget(t *testing.T, file string, partitions int) *backupcmd.RestoreTarget {
	t.Helper()
	verified, err := backupcmd.VerifyBackup(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := backup.PlanRestore(t.Context(), backup.RestorePlanOptions{
		Verified: verified, Open: func() (*backupfile.Reader, error) { return backupfile.NewReader(openBackup(t, file)) },
		Partitions: cmp.Or(int32(partitions), verified.Header.Partitions), Now: time.Now(),
		OwnedTopics: hub.OwnedTopics(features.All(features.Options{}), verified.Header.Hub),
	})
	if err != nil {
		t.Fatal(err)
	}
	return &backupcmd.RestoreTarget{Header: &verified.Header, Plan: plan, Logger: slog.New(slog.DiscardHandler)}
}

// finishedBackup returns the backup of a release without its unfinished job and campaign. The keys in
// renamed are replaced.
func finishedBackup(t *testing.T, release string, renamed map[string]string) (file string) {
	t.Helper()
	in, err := backupfile.NewReader(openBackup(t, filepath.Join("..", "testdata", "released", release+".backup")))
	if err != nil {
		t.Fatal(err)
	}
	var edited bytes.Buffer
	out, err := backupfile.NewWriter(&edited, &in.Header, []byte("k"))
	for err == nil {
		var e *backupfile.Entry
		if e, err = in.Next(); err != nil || e.Key == "/jlater" || strings.Contains(e.Key, "board-2") {
			continue
		}
		if key, ok := renamed[e.Key]; ok {
			e.Key = key
		}
		err = out.Add(e)
	}
	if errors.Is(err, io.EOF) {
		_, err = out.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return configtest.File(t, "finished.backup", edited.String())
}

// sortedOutput runs commands and sorts the lines of each, because some lists are in the order of the
// partitions. Every restore renews the ETags of twins, which have 12 characters, so they are left out.
func sortedOutput(t *testing.T, n *cmdtest.Node, commands ...string) (all string) {
	t.Helper()
	for _, command := range commands {
		all += strings.Join(slices.Sorted(strings.Lines(n.Must(t, strings.Split(command, "|")...))), "")
	}
	return regexp.MustCompile(`"(etag|twinETag)": ?"[^"]{11}="`).ReplaceAllString(all, "")
}

func TestAHubGoesFrom8To64PartitionsAndBack(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const scope, devices = "0ne00A1B2C3", 12
	key, err := credential.ParseKey(cmdtest.MovedKey)
	if err != nil {
		t.Fatal(err)
	}
	kafka, _ := cmdtest.StartSharedLog(t)
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--log.partitions", "8")
	await := func(want string, args ...string) {
		t.Helper()
		hubtest.Eventually(t, fmt.Sprint(want, " in ", args), func() bool {
			_, stdout, _ := n.Run(t, "", args...)
			return strings.Contains(stdout, want)
		})
	}
	n.Must(t, "provisioning", "set", "--id-scope", scope)
	n.Must(t, "enrollment-group", "create", "pumps", "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	n.Must(t, "configuration", "create", "net", "--target", "*", "--desired", `{"net":5}`)
	n.Must(t, "index", "create", "tags.job")
	n.Must(t, "pipeline", "apply", "all", "--late", "100ms", "--query", "SELECT COUNT(*) AS total INTO totals FROM devices GROUP BY TumblingWindow(second, 1)")
	state := []string{
		"device|export", "query|SELECT * FROM devices WHERE tags.job = 1", "query|SELECT * FROM devices.modules", "enrollment|export",
		"registration|list|--group|pumps|--json", "configuration|show|net|--json", "job|show|j|--json", "job|rows|j", "campaign|show|c|--json", "campaign|rows|c",
	}
	for i := range devices {
		id := fmt.Sprint("d", i)
		wantAssignment(t, n, scope, id, key.Derive(id), enrollment.InitialAssignment)
		n.Must(t, "enrollment", "create", "Meter-"+id)
		n.Must(t, "device", "create", id, "--module", "m")
		n.Must(t, "command", "send", id, "--body", "for "+id)
		state = append(state, "command|list|"+id, "enrollment|show|Meter-"+id+"|--json")
	}
	n.Must(t, "job", "create-twin", "j", "--tags", `{"job":1}`)
	n.Must(t, "update", "add", "fw", "2", configtest.File(t, "fw.bin", "firmware"))
	n.Must(t, "campaign", "create", "c", "--update", "fw:2", "--where", "*", "--stages", "3,100%")
	await(`"offered"`, "campaign", "rows", "c")
	n.Must(t, "campaign", "cancel", "c")
	await("completed", "job", "show", "j")

	var checkpoint int64
	for round, step := range []struct {
		partitions int
		flags      []string
	}{{64, nil}, {8, []string{"--kafka", kafka}}, {64, nil}} {
		checkpoint = max(checkpoint, nextEventOffset(t, n, "before"))
		count, file := strconv.Itoa(step.partitions), ""
		hubtest.Eventually(t, "a backup in which the campaign is settled", func() bool {
			file = filepath.Join(t.TempDir(), "hub.backup")
			n.Must(t, "backup", file, "--with-key")
			code, _, _ := cmdtest.Shell{}.Run(t, "restore", file, "--partitions", count, "--dry-run")
			return code == cli.ExitDone
		})
		before := sortedOutput(t, n, state...)
		n.Stop()
		data := filepath.Join(t.TempDir(), "data")
		if out := cmdtest.MustRestore(t, append([]string{file, "--data", data, "--partitions", count}, step.flags...)...); !strings.Contains(out, "--log.partitions "+count) {
			t.Errorf("the command that starts the hub lacks the new count: %s", out)
		}
		n = cmdtest.StartNode(t, data, append([]string{"--log.partitions", count}, step.flags...)...)
		await("completed", "job", "show", "j") // asks all partitions
		if after := sortedOutput(t, n, state...); after != before {
			t.Fatalf("with %s partitions:\n%s\nbefore:\n%s", count, after, before)
		}
		for i := round; i < devices; i += 3 {
			id := fmt.Sprint("d", i)
			if body := n.Request(t, []string{"--device", id}, "GET", "/devices/"+id+"/messages/deviceBound", ""); body != "for "+id {
				t.Errorf("%s receives the command %q", id, body)
			}
			n.Must(t, "command", "purge", id)
			n.Must(t, "twin", "patch", id, `{"tags":{"moved":true}}`)
			wantAssignment(t, n, scope, id, key.Derive(id), enrollment.SameAssignment)
			n.Request(t, []string{"--device", id}, "POST", "/devices/"+id+"/messages/events", "{}")
		}
		nextEventOffset(t, n, "after")
		checkpoint = wantEventsAbove(t, n, checkpoint)
	}
	await("total", "tail", "totals", "--from", "start", "--follow=false")
}

// wantEventsAbove checks the offsets and sequence numbers of all events, and returns the highest.
func wantEventsAbove(t *testing.T, n *cmdtest.Node, checkpoint int64) (highest int64) {
	t.Helper()
	events := n.Must(t, "tail", "gemello.events", "--from", "start", "--follow=false")
	if !strings.Contains(events, eventlog.HeaderSequenceNumber) {
		t.Fatalf("the events have no sequence numbers: %s", events)
	}
	for _, match := range regexp.MustCompile(`"(?:offset|`+eventlog.HeaderSequenceNumber+`)":"?(\d+)`).FindAllStringSubmatch(events, -1) {
		number, err := strconv.ParseInt(match[1], 10, 64)
		if highest = max(highest, number); err != nil || number <= checkpoint {
			t.Errorf("an event has %s, but a reader's checkpoint is %d", match[0], checkpoint)
		}
	}
	return highest
}

func TestBackupsOfReleasesTakeAnotherPartitionCount(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, release := range []string{"8f530b4f", "f558cfa9"} {
		file := finishedBackup(t, release, nil)
		stateWith := func(partitions string) string {
			data := filepath.Join(t.TempDir(), "data")
			cmdtest.MustRestore(t, file, "--data", data, "--partitions", partitions)
			code, stdout, stderr := cmdtest.Shell{}.Run(t, "serve", "--data", data, "--log.partitions", "8", "--logging.level", "error",
				"--log.listen", "127.0.0.1:0", "--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0")
			cmdtest.WantOneLine(t, code, cli.ExitFailed, stdout, stderr, "set log.partitions to "+partitions, "gemello restore FILE --partitions 8")
			h := cmdtest.Shell{}.StartKilled(t, testbuild.Program(t), data, "serve", "--log.listen", "127.0.0.1:0") // without log.partitions
			defer h.Kill()
			commands := []string{"device|export", "enrollment|export", "configuration|list|--json"}
			if cmdtest.KeepsReleasedJob(h) {
				commands = append(commands, "job|show|painted|--json", "job|rows|painted")
			}
			return sortedOutput(t, &cmdtest.Node{Data: data}, commands...)
		}
		if same, changed := stateWith("2"), stateWith("5"); same != changed {
			t.Errorf("%s with 2 partitions:\n%s\nwith 5 partitions:\n%s", release, same, changed)
		}
	}
}

func TestADryRunAndARefusedRestoreWriteNothing(t *testing.T) {
	t.Parallel()
	unfinished, finished := filepath.Join("..", "testdata", "released", "8f530b4f.backup"), finishedBackup(t, "8f530b4f", nil)
	kafka, log := cmdtest.StartSharedLog(t)
	if err := log.EnsureTopics(t.Context(), eventlog.TwinHistoryTopic("gemello", 2, eventlog.HubTopicOptions{})); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		file, flags string
		code        int
		says        []string
	}{
		{finished, "--partitions 5 --dry-run", cli.ExitDone, []string{"devices: 10, modules: 3", "from 2 to 5", "telemetry", "open windows", "counted", "nothing was written"}},
		{finished, "--partitions 1 --dry-run", cli.ExitDone, []string{"from 2 to 1", "empty checkpoint store"}},
		{finished, "--partitions 5 --dry-run --json", cli.ExitDone, []string{`"dryRun": true`, `"to": 5`, `"notRestored"`}},
		{unfinished, "--partitions 2 --dry-run", cli.ExitDone, []string{"would act on devices", "job later"}},
		{unfinished, "--partitions 5 --dry-run", cli.ExitFailed, []string{"telemetry", `job "later", campaign "board-2"`}},
		{unfinished, "--partitions 5 --hold", cli.ExitFailed, []string{`job "later", campaign "board-2"`, "gemello job cancel"}},
		{finished, "--partitions 0", cli.ExitUsage, []string{"from 1 to 1024"}},
		{finished, "--partitions 1025", cli.ExitUsage, []string{"from 1 to 1024"}},
		{finished, "--partitions 5 --kafka " + kafka, cli.ExitUsage, []string{"gemello.twin-history already exists", "except for gemello.sink-files"}},
		{finishedBackup(t, "8f530b4f", map[string]string{"/jpainted": "/?new"}), "--partitions 5", cli.ExitFailed, []string{`"/?new"`, "does not know"}},
		{finishedBackup(t, "8f530b4f", map[string]string{"policies": "new"}), "--partitions 5", cli.ExitFailed, []string{`does not know the setting "new"`}},
		{finishedBackup(t, "8f530b4f", map[string]string{"/jpainted": "d9"}), "--dry-run", cli.ExitFailed, []string{"damaged", `"d9"`}},
	} {
		data := filepath.Join(t.TempDir(), "data")
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"restore", c.file, "--data", data}, strings.Fields(c.flags)...)...)
		for _, part := range c.says {
			if code != c.code || !strings.Contains(stdout+stderr, part) {
				t.Errorf("%s: exit code %d, and %q is expected in:\n%s%s", c.flags, code, part, stdout, stderr)
			}
		}
		if _, err := os.Stat(data); err == nil {
			t.Errorf("%s: the data directory was created", c.flags)
		}
	}
}

func TestNoNodeStartsOnAnIncompleteRestore(t *testing.T) {
	file := finishedBackup(t, "f558cfa9", nil)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	restore := func(ctx context.Context, target *backupcmd.RestoreTarget, from string) error {
		in, err := backupfile.NewReader(openBackup(t, from))
		if err != nil {
			t.Fatal(err)
		}
		return target.Restore(ctx, in, nil)
	}
	for name, stopsAsExpected := range map[string]func(*backupcmd.RestoreTarget) bool{
		"killed at the start": func(target *backupcmd.RestoreTarget) bool { return target.Prepare(nil) == nil },
		"interrupted":         func(target *backupcmd.RestoreTarget) bool { return restore(cancelled, target, file) != nil },
		"backup replaced": func(target *backupcmd.RestoreTarget) bool {
			other := finishedBackup(t, "f558cfa9", map[string]string{"policies": "ipfilter"})
			return strings.Contains(fmt.Sprint(restore(t.Context(), target, other)), "changed")
		},
	} {
		target := plannedTarget(t, file, 3)
		if target.Dir = t.TempDir(); !stopsAsExpected(target) {
			t.Fatalf("%s: the restore had another outcome", name)
		}
		for _, args := range [][]string{
			{"restore", file},
			{"serve", "--log.listen", "127.0.0.1:0", "--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0"},
		} {
			code, stdout, stderr := cmdtest.Shell{}.Run(t, append(args, "--data", target.Dir)...)
			cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "was interrupted", "remove the directory")
		}
	}
}
