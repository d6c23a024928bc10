package backupcmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/dev/s3server"
)

const dailyRows = "SELECT SUM(v) AS v FROM daily WHERE $state = 'final'"

// pastHub is a hub whose history is outside its data directory. Its device has the value 10 on three earlier days.
type pastHub struct {
	*cmdtest.Node
	t                *testing.T
	history, backups string
	flags            []string
}

func startPastHub(t *testing.T, history string, flags ...string) *pastHub {
	h := &pastHub{t: t, history: history, backups: t.TempDir(), flags: append(flags, "--history.location", history, "--log.partitions", "1")}
	h.Node = cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), h.flags...)
	h.Must(t, "device", "create", "pump")
	h.applyDaily("SUM(v)")

	h.importDays(10, 2, 3, 4)
	h.await("devices", 30)
	h.await("daily", 30)
	return h
}

func (h *pastHub) applyDaily(total string) {
	h.Must(h.t, "pipeline", "apply", "daily", "--delay", "1s", "--repair", "14d", "--query",
		"SELECT deviceId, "+total+" AS v INTO daily FROM devices TIMESTAMP BY COALESCE(ts, $time) GROUP BY deviceId, TumblingWindow(day, 1)")
}

func noonOf(daysAgo int) string {
	return time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -daysAgo).Add(12 * time.Hour).Format(time.RFC3339)
}

func (h *pastHub) importDays(v int, daysAgo ...int) {
	text := "time,v\n"
	for _, days := range daysAgo {
		text += fmt.Sprintf("%s,%d\n", noonOf(days), v)
	}
	h.Must(h.t, "history", "import", configtest.File(h.t, "old.csv", text), "--device", "pump")
}

// await waits until the readings, or the final rows of daily, have a sum in the last week.
func (h *pastHub) await(table string, want int) {
	h.t.Helper()
	query := map[string]string{"devices": sumOfV + "devices", "daily": dailyRows}[table]
	h.awaitOutput(fmt.Sprintf(`{"v":%d}`, want), "sql", query, "--from", "7d", "--format", "jsonl")
}

func (h *pastHub) awaitOutput(part string, args ...string) {
	h.t.Helper()
	var stdout, stderr string
	defer func() {
		if h.t.Failed() {
			h.t.Logf("the last output of %v:\n%s%s", args, stdout, stderr)
		}
	}()

	cmdtest.Poll(h.t, part, func() bool {
		_, stdout, stderr = h.Run(h.t, "", args...)
		return strings.Contains(stdout+stderr, part)
	})
}

func (h *pastHub) merge() {
	h.t.Helper()
	token, err := os.ReadFile(filepath.Join(h.Data, "admin.token"))
	if err != nil {
		h.t.Fatal(err)
	}

	response := h.Bearer(h.t, strings.TrimSpace(string(token)), "POST", "/api/v1/history/flush?merge=true", "")
	defer response.Body.Close()
	if response.StatusCode != 200 {
		h.t.Fatalf("the flush gives %s", response.Status)
	}
}

func (h *pastHub) backUp() {
	h.merge()
	h.Must(h.t, "backup", "--to", h.backups)
}

func (h *pastHub) restore(flags ...string) {
	h.Stop()
	h.Node = restoreExact(h.t, h.Node, h.backups, flags, h.flags...)
}

// damage truncates the files that match a pattern in the folder of the devices.
func (h *pastHub) damage(pattern string) {
	h.t.Helper()
	files, _ := filepath.Glob(filepath.Join(h.history, "devices", pattern))
	if len(files) == 0 {
		h.t.Fatalf("no file matches %s", pattern)
	}
	for _, file := range files {
		if err := os.Truncate(file, 100); err != nil {
			h.t.Fatal(err)
		}
	}
}

func filesOf(daysAgo int) string { return "date=" + noonOf(daysAgo)[:len(time.DateOnly)] + "/*" }

func (h *pastHub) voidDay(daysAgo int) {
	h.Must(h.t, "history", "void", "pump", "--from", noonOf(daysAgo), "--to", noonOf(daysAgo-1))
}

func TestAChosenBackupReplacesANewerHistory(t *testing.T) {
	slow(t)
	check := func(t *testing.T, h *pastHub) {
		h.backUp()
		h.voidDay(2)
		h.importDays(7, 5)
		h.merge()
		h.await("devices", 27)

		h.restore("--at", "1")
		h.Expect(t, cli.ExitDone, "", "history pump --from 7d --format jsonl", noonOf(2)[:16], "!"+noonOf(5)[:16])
		h.await("devices", 30)
		h.await("daily", 30)

		h.awaitOutput("'gemello history delete-set-aside'", "problems")
		h.Expect(t, cli.ExitDone, "", "history delete-set-aside", "deleted", "!deleted 0")
		h.Expect(t, cli.ExitDone, "", "status --json", "!_set-aside", "!delete-set-aside")
		h.Expect(t, cli.ExitDone, "", "audit", "delete-set-aside")
		h.await("devices", 30)
	}

	t.Run("in a folder", func(t *testing.T) {
		t.Parallel()
		check(t, startPastHub(t, t.TempDir()))
	})
	t.Run("in a bucket", func(t *testing.T) {
		t.Parallel()
		endpoint, _ := s3server.Start(t, 13600)
		check(t, startPastHub(t, "s3://"+s3server.Bucket+"/hub", "--history.s3.endpoint", endpoint,
			"--history.s3.access_key", s3server.AccessKey, "--history.s3.secret_key_file", configtest.File(t, "secret", s3server.SecretKey)))
	})
}

func TestAContinuedHistoryIsMendedAndTheTablesFollowIt(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()
	h.Must(t, "history", "correct", "pump", "--at", noonOf(2), "v=3")
	h.merge()
	h.damage(filesOf(4))

	h.restore()
	h.await("devices", 23)
	h.await("daily", 23)
	h.Expect(t, cli.ExitDone, "", "status --json", "!_set-aside")

	// The backup has the rows of this file only in their earlier form.
	h.damage(filesOf(2))
	h.restore()
	h.await("devices", 30)
	h.await("daily", 30)
}

func TestAContinuedResultTopicFollowsTheRestoredQuery(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.Must(t, "topic", "set", "daily", "--history", "30d")
	h.backUp()

	h.applyDaily("SUM(v) * 2")
	h.Must(t, "pipeline", "repair", "daily")
	h.await("daily", 60)
	h.merge()

	h.restore()
	h.await("daily", 30)
	h.Expect(t, cli.ExitDone, "", "status --json", "!_set-aside")
}

func TestTheRowsOfAResultFileThatIsGivenUpAreComputedAgain(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.Must(t, "topic", "set", "daily", "--history", "30d")
	h.merge()
	h.damage("../topics/daily/date=*/*")

	h.Expect(t, cli.ExitDone, "", "history restore --give-up", "gave up")
	h.await("daily", 30)
}

func TestADeviceCannotHideTheCommandThatRestoresFiles(t *testing.T) {
	slow(t)
	h := &pastHub{t: t, Node: cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))}
	h.Must(t, "device", "create", "restore")
	h.Request(t, []string{"--device", "restore"}, "POST", "/devices/restore/messages/events", `{"v":4711}`)

	h.awaitOutput("4711", "history", "restore", "--from", "1h")
	h.Expect(t, cli.ExitDone, "", "history restore", "found 0 missing or damaged")
	h.Expect(t, cli.ExitUsage, "", "history restore --backup.s3.region eu", "need a bucket")
}

func TestALostFileComesBackWithTheCorrectionsThatItHasMissed(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()
	h.voidDay(3)
	h.damage(filesOf(3))
	h.merge()

	h.awaitOutput("run 'gemello history restore' to take", "sql", sumOfV+"devices", "--from", "7d")
	h.awaitOutput("'gemello history restore' to take", "problems")
	h.Expect(t, cli.ExitDone, "", "history restore", "restored "+h.history)
	h.Expect(t, cli.ExitDone, "", "status --json", "!damagedFile")
	h.Expect(t, cli.ExitDone, "", "audit", "restore-files")
	h.await("devices", 20)
}

func TestALateReadingCountsOnceItsFileIsBackButNotIfThatIsGivenUp(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()
	h.importDays(100, 5)
	h.merge()
	h.await("daily", 130)

	h.damage(filesOf(4))
	h.damage(filesOf(5))
	for _, days := range []int{4, 5} {
		h.Request(t, []string{"--device", "pump"}, "POST", "/devices/pump/messages/events", fmt.Sprintf(`{"ts":%q,"v":1}`, noonOf(days)))
	}
	h.awaitOutput("run 'gemello history restore', and if the rows stay in doubt", "sql", sumOfV+"daily", "--from", "7d")

	h.Expect(t, cli.ExitFailed, "", "history restore", "restored", "cannot restore", "'gemello history restore --give-up'")
	h.awaitOutput("'gemello history restore --give-up'", "problems")
	h.Expect(t, cli.ExitDone, "", "history restore --give-up", "gave up")
	h.await("devices", 32)
	h.awaitOutput("was given up", "sql", sumOfV+"devices", "--from", "7d")

	h.await("daily", 31)
	h.awaitOutput(`{"v":131}`, "sql", sumOfV+"daily", "--from", "7d", "--format", "jsonl")
	h.awaitOutput("'gemello pipeline repair daily --accept'", "problems")
}

func TestTheAdviceOnLostManifestsWorks(t *testing.T) {
	slow(t)
	for name, c := range map[string]struct {
		hasBackup bool
		advice    string
		want      int
	}{
		"with a backup":    {hasBackup: true, advice: "history restore", want: 35},
		"without a backup": {advice: "history restore --give-up", want: 5},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := startPastHub(t, t.TempDir())
			if c.hasBackup {
				h.backUp()
			}
			sendV(t, h.Node, 5)

			h.Stop()
			h.damage("_manifests/*")
			h.Node = cmdtest.StartNode(t, h.Data, h.flags...)
			h.awaitOutput("list of the history's files is damaged", "problems")
			h.awaitOutput("'gemello "+c.advice+"'", "problems")

			h.Expect(t, cli.ExitDone, "", c.advice)
			h.merge()
			h.await("devices", c.want)
			h.awaitOutput("'gemello history delete-set-aside'", "problems")
		})
	}
}

func TestABackupWithoutItsManifestIsRestoredBesideASeparateHistory(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()
	h.importDays(7, 5)
	h.await("daily", 37)
	h.backUp()
	h.Must(t, "history", "correct", "pump", "--at", noonOf(2), "v=3")
	h.merge()
	damageObjects(t, h.backups, "history/devices/_manifests/")

	h.restore()
	h.await("devices", 30)
	h.await("daily", 30)
	h.Expect(t, cli.ExitDone, "", "history pump --from 7d --format jsonl", `"v":3`, `"v":7`)

	h.restore("--at", "2")
	h.awaitOutput("list of the history's files is damaged", "problems")
	h.Expect(t, cli.ExitDone, "", "history restore "+h.backups, "restored")
	h.await("devices", 30)
	h.Expect(t, cli.ExitDone, "", "history pump --from 7d --format jsonl", `!"v":3`, `!"v":7`)
}

func TestNoBackupLeavesOutAHistoryWhoseManifestsAreMissing(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()

	h.Stop()
	if err := os.RemoveAll(filepath.Join(h.history, "devices", "_manifests")); err != nil {
		t.Fatal(err)
	}
	h.Node = cmdtest.StartNode(t, h.Data, h.flags...)
	h.Expect(t, cli.ExitFailed, "", "backup --to "+h.backups, "no manifest", "gemello history restore")

	h.Expect(t, cli.ExitDone, "", "history restore "+h.backups, "restored")
	h.Must(t, "backup", "--to", h.backups)
}

func TestADeletedFolderComesBackFromABackup(t *testing.T) {
	slow(t)
	h := startPastHub(t, t.TempDir())
	h.backUp()
	sendV(t, h.Node, 5)

	h.Stop()
	if err := os.RemoveAll(filepath.Join(h.history, "devices")); err != nil {
		t.Fatal(err)
	}
	h.Node = cmdtest.StartNode(t, h.Data, h.flags...)
	h.merge()
	h.await("devices", 5)

	h.Expect(t, cli.ExitDone, "", "history restore "+h.backups, "restored")
	h.await("devices", 35)
}
