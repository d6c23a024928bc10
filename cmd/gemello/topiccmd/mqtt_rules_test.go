package topiccmd_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestMQTTRulesAreAddedListedAndRevoked(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--mqtt.broker")
	expect := func(code int, want string, args ...string) string {
		t.Helper()
		got, stdout, stderr := n.Run(t, "", args...)
		if got != code || !strings.Contains(stdout+stderr, want) {
			t.Fatalf("%q: exit code %d, want %d and %q\n%s%s", args, got, code, want, stdout, stderr)
		}
		return stdout
	}
	z2m := []string{"mqtt", "allow", "--device", "z2m", "--publish", "zigbee2mqtt/#", "--subscribe", "zigbee2mqtt/#"}
	expect(1, "gemello device create", z2m...)
	n.Must(t, "device", "create", "z2m")
	n.Must(t, "user", "create", "node-red", "--role", "viewer")
	added := expect(0, "device z2m may publish to zigbee2mqtt/# and subscribe to zigbee2mqtt/#", z2m...)
	id := strings.TrimSuffix(strings.Fields(added)[1], ":")
	expect(0, "lights/{id}/#", "mqtt", "allow", "--devices", "tags.kind = 'lamp'", "--subscribe", "lights/{id}/#")
	expect(0, "user node-red may publish", "mqtt", "allow", "--user", "node-red", "--publish", "cmnd/#")
	expect(2, "only tags", "mqtt", "allow", "--devices", "properties.reported.a = 1", "--publish", "a")
	expect(2, "--publish", "mqtt", "allow", "--device", "z2m")
	expect(0, "devices where tags.kind = 'lamp'", "mqtt", "rules")
	expect(0, "yes, because the rule "+id, "mqtt", "check", "zigbee2mqtt/lamp/set", "--device", "z2m")

	n.Must(t, "user", "delete", "node-red")
	n.Must(t, "user", "create", "node-red", "--role", "viewer")
	expect(0, "has no effect", "mqtt", "rules")
	expect(0, "an earlier user node-red", "mqtt", "check", "cmnd/plug/POWER", "--user", "node-red")

	expect(2, "either", "mqtt", "revoke")
	expect(0, "revoked "+id, "mqtt", "revoke", id)
	expect(1, "does not exist", "mqtt", "revoke", id)
	expect(0, "revoked", "mqtt", "revoke", "--user", "node-red")
	expect(1, "no rule for user node-red", "mqtt", "revoke", "--user", "node-red")
	expect(0, "run: gemello mqtt allow --device z2m --publish 'zigbee2mqtt/#'", "mqtt", "check", "zigbee2mqtt/x", "--device", "z2m")
}
