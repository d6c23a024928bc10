package backupcmd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
)

type backedTwin struct {
	Version    int64
	Properties struct {
		Desired struct {
			N       int64
			Version int64 `json:"$version"`
		}
	}
}

func twin(t *testing.T, n *cmdtest.Node, id string) (tw backedTwin) {
	t.Helper()
	if err := json.Unmarshal([]byte(n.Must(t, "twin", "get", id)), &tw); err != nil {
		t.Fatal(err)
	}
	return tw
}

func TestABackupUnderLoadRestoresWhatWasAcknowledged(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	from := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	const devices = 6
	id := func(i int) string { return fmt.Sprintf("d%d", i) }
	for i := range devices {
		from.Must(t, "device", "create", id(i), "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	}
	from.Must(t, "pipeline", "apply", "p", "--query", "SELECT deviceId INTO rows FROM devices")
	// Patch k of a device makes n k and the desired version k+1.
	patch := func(k int64) error {
		for i := range devices {
			code, _, stderr := cmdtest.Shell{}.RunContext(t.Context(), "twin", "patch", id(i), fmt.Sprintf(`{"properties":{"desired":{"n":%d}}}`, k), "--data", from.Data)
			if code != cli.ExitDone {
				return fmt.Errorf("patch %d of %s: %s", k, id(i), stderr)
			}
		}
		return nil
	}
	const before = 3
	for k := range int64(before) {
		if err := patch(k + 1); err != nil {
			t.Fatal(err)
		}
	}
	stop, stopped := make(chan struct{}), make(chan error, 1)
	go func() {
		for k := int64(before + 1); ; k++ {
			select {
			case <-stop:
				stopped <- nil
				return
			default:
			}
			if err := patch(k); err != nil {
				stopped <- err
				return
			}
		}
	}()
	file := filepath.Join(dir, "hub.backup")
	from.Must(t, "backup", file, "--with-key")
	after := make([]backedTwin, devices)
	for i := range after {
		after[i] = twin(t, from, id(i))
	}
	close(stop)
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
	policy := from.Must(t, "connection-string", "--policy", "service")
	from.Stop()

	if code, stdout, stderr := (cmdtest.Shell{}).Run(t, "backup", "verify", file); code != cli.ExitDone || !strings.Contains(stdout, "6 device records") {
		t.Fatalf("verify: %d %s %s", code, stdout, stderr)
	}
	data := filepath.Join(dir, "to")
	if code, stdout, stderr := (cmdtest.Shell{}).Run(t, "restore", file, "--data", data); code != cli.ExitDone || !strings.Contains(stdout, "--log.partitions 2") {
		t.Fatalf("restore: %d %s %s", code, stdout, stderr)
	}
	if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", file, "--data", data); code != cli.ExitUsage || !strings.Contains(stderr, "not empty") {
		t.Errorf("restore over a hub: %d %s", code, stderr)
	}
	to := cmdtest.StartNode(t, data)
	for i := range devices {
		tw := twin(t, to, id(i))
		d := &tw.Properties.Desired
		if d.Version != d.N+1 || tw.Version != d.N+2 {
			t.Errorf("%s is no twin of a single position: %+v", id(i), tw)
		}
		if d.N < before || d.N > after[i].Properties.Desired.N {
			t.Errorf("%s has patch %d; %d was acknowledged before the backup, %d after it", id(i), d.N, before, after[i].Properties.Desired.N)
		}
	}
	key := func(s string) string { _, k, _ := strings.Cut(s, "SharedAccessKey="); return k }
	if got := key(to.Must(t, "connection-string", "--policy", "service")); got != key(policy) || got == "" {
		t.Error("the policy has another key")
	}
	if cs := to.Must(t, "connection-string", "--device", id(0)); !strings.Contains(cs, cmdtest.MovedKey) {
		t.Errorf("the device has another key: %s", cs)
	}
	if list := to.Must(t, "pipeline", "list"); !strings.Contains(list, "p ") {
		t.Errorf("pipelines: %s", list)
	}
	// The hub goes on where no offset was given out before.
	was := twin(t, to, id(0))
	to.Must(t, "twin", "patch", id(0), `{"properties":{"desired":{"n":0}}}`)
	if tw := twin(t, to, id(0)); tw.Version != was.Version+1 {
		t.Errorf("after a patch: %+v, before: %+v", tw, was)
	}
	to.Stop()
	again := cmdtest.StartNode(t, data)
	if tw := twin(t, again, id(0)); tw.Version != was.Version+1 {
		t.Errorf("after a restart: %+v, before: %+v", tw, was)
	}
}

func TestABackupThatWasCutShortIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	n.Must(t, "device", "create", "d1")
	file := filepath.Join(dir, "hub.backup")
	n.Must(t, "backup", file)
	if code, _, stderr := n.Run(t, "", "backup", file); code != cli.ExitUsage {
		t.Errorf("a backup was overwritten: %s", stderr)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(filepath.Join(n.Data, datadir.HubKeyFile))
	if err != nil || strings.Contains(string(b), string(key)) {
		t.Errorf("the key is in a backup without it (%v)", err)
	}
	part := configtest.File(t, "part", string(b[:len(b)-1]))
	for _, args := range [][]string{{"backup", "verify", part}, {"restore", part, "--data", filepath.Join(dir, "to")}} {
		if code, _, stderr := (cmdtest.Shell{}).Run(t, args...); code != cli.ExitFailed || !strings.Contains(stderr, "the backup is incomplete") {
			t.Errorf("%v: %d %s", args, code, stderr)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "to")); !os.IsNotExist(err) {
		t.Errorf("a directory was made of a partial backup: %v", err)
	}
	// Without its key a hub needs it from elsewhere.
	code, _, stderr := cmdtest.Shell{}.Run(t, "restore", file, "--data", filepath.Join(dir, "to"), "--key-file", filepath.Join(n.Data, datadir.HubKeyFile))
	if code != cli.ExitDone {
		t.Fatal(stderr)
	}
	n.Stop()
	to := cmdtest.StartNode(t, filepath.Join(dir, "to"))
	to.Must(t, "connection-string", "--device", "d1")
}
