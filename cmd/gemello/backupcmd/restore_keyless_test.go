package backupcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestAHubWorksAfterARestoreWithoutItsKey(t *testing.T) {
	slow(t)
	const (
		applySink   = "sink apply copy --topic gemello.events --files copy"
		importLogin = "mqtt logins import "
		plugs       = "plugs:$7$101$c2FsdHNhbHRzYWx0$" + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==\n"
	)
	location, file, passwords := t.TempDir(), filepath.Join(t.TempDir(), "hub.backup"), configtest.File(t, "passwd", plugs)

	old := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	for _, line := range []string{
		"device create pump", "user create ada --role viewer", "policy create app --permissions ServiceConnect", "ca create", "file rotate-key",
		"enrollment create meter --webhook https://example.com/choose", "enrollment-group create plant", applySink, importLogin + passwords,
	} {
		old.Expect(t, cli.ExitDone, "", line)
	}
	sendV(t, old, 1)
	oldKey := old.Must(t, "connection-string", "--device", "pump")
	old.Must(t, "backup", "--to", location)
	old.Must(t, "backup", file)
	old.Stop()

	for source, sum := range map[string]int{location: 3, file: 2} {
		data := filepath.Join(t.TempDir(), "restored")
		listed := cmdtest.MustRestore(t, source, "--data", data, "--without-key")
		for _, want := range []string{"user rotate ada", "sink apply copy", "ca create", "enrollment-group update plant", "mqtt logins set plugs"} {
			if !strings.Contains(listed, "gemello "+want) {
				t.Errorf("the restore does not advise %q:\n%s", want, listed)
			}
		}

		n := cmdtest.StartNode(t, data)
		sendV(t, n, 2)
		awaitV(t, n, sumOfV+"devices", sum)
		if key := n.Must(t, "connection-string", "--device", "pump"); key == oldKey {
			t.Error("the device still has its key")
		}

		for line, want := range map[string]string{
			"user rotate ada": "gemello_", "user list": "viewer", "connection-string --policy app": "SharedAccessKey=", "connection-string --files": "AccountKey=",
			"ca create": "", "enrollment export": "meter", "enrollment update meter --webhook https://example.com/choose": "", "enrollment-group key plant d": "=",
			"device export": "pump", applySink: "!unchanged", importLogin + passwords: "!unchanged",
		} {
			n.Expect(t, cli.ExitDone, "", line, want)
		}
		cmdtest.Poll(t, "the end of all problems", func() bool { return strings.HasPrefix(n.Must(t, "problems"), "no problems") })

		if source == location {
			n.Expect(t, cli.ExitDone, "", "backup --to "+location, "backup 2", "!warning")
			checkBackupsOfTwoKeys(t, location, filepath.Join(old.Data, "hub.key"), n)
		}
		n.Stop()
	}
}

// checkBackupsOfTwoKeys checks a location whose first backup has a former key, and whose second is of a node.
func checkBackupsOfTwoKeys(t *testing.T, location, formerKey string, n *cmdtest.Node) {
	t.Helper()
	code, out, _ := cmdtest.Shell{}.Run(t, "backup", "verify", location, "--key-file", filepath.Join(n.Data, "hub.key"))
	if code != cli.ExitDone || !strings.Contains(out, "backup 1 has another hub key") {
		t.Errorf("verify: exit code %d\n%s", code, out)
	}
	if _, _, stderr := (cmdtest.Shell{}).Run(t, "restore", location, "--dry-run", "--key-file", formerKey); !strings.Contains(stderr, "add --at 1") {
		t.Errorf("a restore with the former key: %s", stderr)
	}

	// The substitutes are part of the new backup.
	key := n.Must(t, "connection-string", "--device", "pump")
	_, key, _ = strings.Cut(key, "SharedAccessKey=")
	again := restoreExact(t, n, location, nil)
	again.Expect(t, cli.ExitDone, "", "connection-string --device pump", strings.TrimSpace(key))
	again.Stop()

	former, err := os.ReadFile(formerKey)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(again.Data, "hub.key"), former, 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, stderr := cmdtest.Shell{}.Run(t, "serve", "--data", again.Data, "--log.partitions", "2",
		"--log.listen", "127.0.0.1:0", "--listeners.mqtts", "127.0.0.1:0", "--listeners.https", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
	if code == cli.ExitDone || !strings.Contains(stderr, "does not have the new hub key") {
		t.Errorf("a start with the former key: exit code %d, %s", code, stderr)
	}
}
