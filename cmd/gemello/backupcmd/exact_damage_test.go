package backupcmd_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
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

func locationAt(dir string) backupstore.Location {
	return backupstore.Location{Files: destination.NewFolder(destination.FolderOptions{Root: dir})}
}

// damageObjects empties the objects of the newest backup whose files are in a folder, and returns the last of those files.
func damageObjects(t *testing.T, location, folder string) (last string) {
	t.Helper()
	all, err := locationAt(location).List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b, err := locationAt(location).Load(t.Context(), all[len(all)-1])
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range b.Files {
		if strings.HasPrefix(f.Name, folder) {
			overwrite(t, filepath.Join(location, "objects", f.Sum[:2], f.Sum), nil)
			last = f.Name
		}
	}
	return last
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

	n.Must(t, "update", "add", "fw", "2.0", configtest.File(t, "fw.bin", "firmware"))
	images, _ := filepath.Glob(filepath.Join(n.Data, "files", "gemello-updates", "fw", "2.0", "*"))
	overwrite(t, images[0], []byte("firmwarE"))
	n.Expect(t, cli.ExitDone, "", "backup --to "+location, "warning", filepath.Base(images[0]))
	overwrite(t, images[0], []byte("firmware"))
	n.Expect(t, cli.ExitDone, "", "backup --to "+location, "!warning")
}

func TestTheAdviceOnADamagedLogNamesTheLogsDirectory(t *testing.T) {
	t.Parallel()
	location, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
	repair := "gemello log repair --data " + filepath.Join(data, "log")

	table := backupstore.FromMemory("log/db/000001.sst", []byte("table"))
	table.Check = func(io.ReaderAt, int64) error { return errors.New("wrong checksum") }
	key := []byte(strings.Repeat("k", 32))
	_, err := locationAt(location).Write(t.Context(), backupstore.WriteOptions{
		Backup: &backupstore.Backup{HubKey: key}, Sources: []backupstore.Source{table}, HubKey: key,
		CheckRoom: func(int64) error { return nil }, Proceed: func() error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}

	wantOffline(t, cli.ExitFailed, repair, "restore", location, "--data", data)
	wantOffline(t, cli.ExitDone, "gemello log repair --data "+filepath.Join("DIR", "log"), "restore", location, "--dry-run", "--at", "1")

	t.Run("on the hub", func(t *testing.T) {
		slow(t)
		n := cmdtest.StartNode(t, data)
		n.Stop()
		overwrite(t, filepath.Join(data, "last-backup.json"), []byte(`{"last":{"number":1,"damagedFiles":1,"damagedFile":"log/db/000001.sst"}}`))
		cmdtest.StartNode(t, data).Expect(t, cli.ExitDone, "", "problems", repair)
	})
}

func TestADamagedManifestCostsOnlyItsHistory(t *testing.T) {
	slow(t)
	location, data := t.TempDir(), filepath.Join(t.TempDir(), "restored")
	old, _, _ := startWithOldDay(t)
	old.Must(t, "backup", "--to", location)
	old.Must(t, "history", "import", configtest.File(t, "old.csv", "time,v\n"+hoursAgo(120)+",20\n"), "--device", "pump")
	old.Must(t, "device", "create", "valve")
	old.Must(t, "backup", "--to", location)
	old.Stop()

	manifest := damageObjects(t, location, "history/devices/_manifests/")
	said := cmdtest.MustRestore(t, location, "--data", data, "--key-file", filepath.Join(old.Data, "hub.key"))
	advice := "history restore " + location
	if !strings.Contains(said, manifest) || !strings.Contains(said, "gemello "+advice) {
		t.Errorf("the restore does not name the manifest and its remedy:\n%s", said)
	}

	// Even without any of its files, the history must not pass for an empty one.
	files, _ := filepath.Glob(filepath.Join(data, "history", "devices", "*", "*.parquet"))
	for _, file := range files {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}

	n := cmdtest.StartNode(t, data)
	n.Expect(t, cli.ExitDone, "", "device list", "pump", "valve")
	if _, _, stderr := n.Run(t, "", "sql", sumOfV+"devices", "--from", "7d"); !strings.Contains(stderr, "the manifest is damaged") {
		t.Errorf("a query says only %q", stderr)
	}
	cmdtest.Poll(t, "the problem", func() bool { return strings.Contains(n.Must(t, "problems"), "list of the history's files is damaged") })

	n.Expect(t, cli.ExitDone, "", advice, "restored", "repeat the imports")
	n.Expect(t, cli.ExitDone, "", "history pump --from 7d --format jsonl", `"v":1`)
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
