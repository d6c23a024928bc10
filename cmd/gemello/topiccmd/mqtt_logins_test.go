package topiccmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestRevokingTheLastRuleOfALoginSaysThatItGetsAllTopics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--mqtt.broker")
	expect := func(says bool, args ...string) {
		t.Helper()
		code, stdout, stderr := n.Run(t, "", args...)
		if code != 0 || strings.Contains(stdout+stderr, "all topics") != says {
			t.Errorf("%q: exit code %d\n%s%s", args, code, stdout, stderr)
		}
	}
	allow := func(filter string) (id string) {
		added := n.Must(t, "mqtt", "allow", "--login", "lan", "--publish", filter)
		return strings.TrimSuffix(strings.Fields(added)[1], ":")
	}

	folder := filepath.Join(t.TempDir(), "hub")
	n.Must(t, "mqtt", "logins", "set", "lan", "--anonymous", "192.0.2.0/24")
	first, last := allow("a"), allow("b")
	expect(true, "mqtt", "revoke", "--login", "lan", "--dry-run")
	expect(false, "mqtt", "revoke", first)
	expect(true, "mqtt", "revoke", last, "--dry-run")

	n.Must(t, "mqtt", "allow", "--devices", "*", "--subscribe", "stays")
	n.Must(t, "export", folder)
	n.Must(t, "apply", folder)
	if err := os.Remove(filepath.Join(folder, "mqtt", last+".yaml")); err != nil {
		t.Fatal(err)
	}
	expect(true, "apply", folder, "--prune", "--dry-run")
	expect(true, "apply", folder, "--prune")
	expect(true, "mqtt", "revoke", allow("c"))
}
