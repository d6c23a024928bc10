package hub

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// unmigrate makes a hub look like one that an earlier release has left with some settings. Its cores must not have started.
func unmigrate(t *testing.T, cores *actors.Options, entries ...settings.Entry) *settings.Settings {
	t.Helper()
	stored, err := settings.Open(t.Context(), cores.Log, eventlog.NamesOf(cores.Hub).Settings)
	if err == nil {
		err = stored.Put(t.Context(), append(entries, settings.Entry{Key: migration.Setting})...)
	}
	if err != nil {
		t.Error(err)
	}
	return stored
}

func TestTheMigrationWaitsForSpaceWhileTheNodeRuns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the checks of the disk
	data, steer := t.TempDir(), configtest.File(t, "free", "")
	startTestNode(t, Options{Config: wiretest.Config(data)}).Stop()

	var stored *settings.Settings
	fill := func(cores *actors.Options) {
		stored = unmigrate(t, cores)
		if err := os.WriteFile(steer, []byte("0"), 0o600); err != nil {
			t.Error(err)
		}
		hubtest.Eventually(t, "a full disk", func() bool { return cores.Trouble() != nil })
	}
	n := startTestNode(t, Options{Config: wiretest.Config(data), FreeFile: steer, Extension: Extension{Cores: fill}})
	awaitDisk(t, n, api.Unavailable)

	isMigrated := func() bool { return stored.CatchUp(t.Context()) == nil && !migration.IsPending(stored) }
	if isMigrated() {
		t.Error("the hub was migrated without space")
	}

	if err := os.Remove(steer); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the migration", isMigrated)
}

func TestOnlyTheHubsOwnKeySealsAPlainURL(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	data := t.TempDir()
	startTestNode(t, Options{Config: wiretest.Config(data)}).Stop()

	keyFile := filepath.Join(data, "hub.key")
	own, err := os.ReadFile(keyFile)
	if err = errors.Join(err, os.WriteFile(keyFile, otherHubKey(t), 0o600)); err != nil {
		t.Fatal(err)
	}

	plain := settings.Entry{Key: routing.Setting, Value: []byte(`{"webhooks":[{"name":"pager","url":"https://pager.invalid/hook?code=canary"}]}`)}
	store := func(cores *actors.Options) { unmigrate(t, cores, plain) }
	err = Serve(t.Context(), Options{Config: wiretest.Config(data), FreePorts: true, Extension: Extension{Cores: store}})
	if !errors.As(err, new(*config.UsageError)) || !strings.Contains(err.Error(), "hub key") {
		t.Fatalf("with another key, the start ends with %v", err)
	}

	if err := os.WriteFile(keyFile, own, 0o600); err != nil {
		t.Fatal(err)
	}
	var stored *settings.Settings
	open := func(cores *actors.Options) { stored, err = settings.Open(t.Context(), cores.Log, "gemello.settings") }
	n := startTestNode(t, Options{Config: wiretest.Config(data), Extension: Extension{Cores: open}})
	if err != nil {
		t.Fatal(err)
	}

	before := stored.Get(routing.Setting)
	if err := stored.CatchUp(t.Context()); err != nil || !bytes.Equal(before, plain.Value) {
		t.Fatalf("the node with another key has left the routing %s: %v", before, err)
	}
	if after := string(stored.Get(routing.Setting)); strings.Contains(after, "canary") || !strings.Contains(after, `"address"`) {
		t.Errorf("the migration has left the routing %s", after)
	}
	n.Must("GET", "/routing", "")
}

// otherHubKey returns the key file of another hub.
func otherHubKey(t *testing.T) []byte {
	t.Helper()
	data := t.TempDir()
	startTestNode(t, Options{Config: wiretest.Config(data)}).Stop()

	key, err := os.ReadFile(filepath.Join(data, "hub.key"))
	if err != nil {
		t.Fatal(err)
	}
	return key
}
