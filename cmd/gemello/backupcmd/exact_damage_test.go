package backupcmd_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

// startWithOldDay starts a node whose history has one file, with a reading of three days ago.
func startWithOldDay(t *testing.T) (n *cmdtest.Node, dayFile string, content []byte) {
	t.Helper()
	n = cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "pump")
	n.Expect(t, cli.ExitDone, "", "problems", "no problems")
	n.Must(t, "history", "import", configtest.File(t, "old.csv", "time,v\n"+hoursAgo(72)+",1\n"), "--device", "pump")

	// No merge must replace the file later.
	token, _ := n.CreateUser(t, "ada", "--role", "admin")
	merged := n.Bearer(t, token, "POST", "/api/v1/history/flush?merge=true", "")
	defer merged.Body.Close()
	if merged.StatusCode >= 300 {
		t.Fatalf("the merge has the status %d", merged.StatusCode)
	}

	files, _ := filepath.Glob(filepath.Join(n.Data, "history", "devices", "*", "*.parquet"))
	if len(files) != 1 {
		t.Fatalf("the history has the files %v", files)
	}
	content, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return n, files[0], content
}

func overwrite(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func wantOffline(t *testing.T, wantCode int, want string, args ...string) {
	t.Helper()
	if code, stdout, stderr := (cmdtest.Shell{}).Run(t, args...); code != wantCode || !strings.Contains(stdout+stderr, want) {
		t.Errorf("%v: exit code %d; want %q in\n%s%s", args, code, want, stdout, stderr)
	}
}

func TestOldDataWithoutABackupIsAProblemButNoMatterOfHealth(t *testing.T) {
	slow(t)
	n, _, _ := startWithOldDay(t)
	n.Expect(t, cli.ExitDone, "", "problems --details", "1 problem", "noBackup")
	if _, health := n.Get(t, "", "/healthz"); strings.Contains(health, `backup"`) {
		t.Errorf("the health is %s", health)
	}

	n.Must(t, "backup", "--to", t.TempDir())
	n.Expect(t, cli.ExitDone, "", "problems", "no problems")
}

func TestDamageOnTheHubIsAProblemUntilABackupFindsNone(t *testing.T) {
	slow(t)
	location := t.TempDir()
	n, dayFile, content := startWithOldDay(t)
	overwrite(t, dayFile, content[:len(content)-1])

	n.Expect(t, cli.ExitDone, "", "backup --to "+location, "warning", filepath.Base(dayFile), "gemello history restore")
	wantOffline(t, cli.ExitFailed, "already damaged on the hub", "backup", "verify", location)
	n.Stop()

	n = cmdtest.StartNode(t, n.Data)
	n.Expect(t, cli.ExitDone, "", "problems --details", "backupIncomplete")
	overwrite(t, dayFile, content)
	n.Expect(t, cli.ExitDone, "", "backup --to "+location, "!warning")
	n.Expect(t, cli.ExitDone, "", "problems --details", "!backupIncomplete")
}

func TestDamageAtTheLocationIsMendedOrNamed(t *testing.T) {
	slow(t)
	location := t.TempDir()
	n, dayFile, content := startWithOldDay(t)
	dryRun := []string{"restore", location, "--dry-run", "--key-file", filepath.Join(n.Data, "hub.key")}
	objects := func() []string {
		names, _ := filepath.Glob(filepath.Join(location, "objects", "*", "*"))
		return names
	}
	n.Must(t, "backup", "--to", location)

	sum := fmt.Sprintf("%x", sha256.Sum256(content))
	overwrite(t, filepath.Join(location, "objects", sum[:2], sum), make([]byte, len(content)))
	wantOffline(t, cli.ExitDone, filepath.Base(dayFile), dryRun...)
	wantOffline(t, cli.ExitFailed, "gemello backup --to", "backup", "verify", location)
	n.Expect(t, cli.ExitDone, "", "backup --to "+location, "replaced 1 damaged", "!warning")
	wantOffline(t, cli.ExitDone, "intact", "backup", "verify", location)

	// The third backup loses what only it has, such as its write-ahead log.
	shared := strings.Join(objects(), "\n")
	n.Must(t, "backup", "--to", location)
	for _, name := range objects() {
		if !strings.Contains(shared, name) {
			overwrite(t, name, nil)
		}
	}
	wantOffline(t, cli.ExitFailed, "add --at 2", dryRun...)

	n.Must(t, "backup", "--to", location)
	n.Expect(t, cli.ExitDone, "", "problems --details", "backupDamaged", "lists/00000003-*")
	lists, _ := filepath.Glob(filepath.Join(location, "lists", "00000003-*"))
	if err := os.Remove(lists[0]); err != nil {
		t.Fatal(err)
	}
	n.Must(t, "backup", "--to", location)
	n.Expect(t, cli.ExitDone, "", "problems", "no problems")
	wantOffline(t, cli.ExitDone, "intact", "backup", "verify", location)
}
