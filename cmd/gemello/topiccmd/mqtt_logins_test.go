package topiccmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestALoginHasAllTopicsOnlyUntilItsFirstRule(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--mqtt.broker")

	n.Expect(t, cli.ExitDone, "", "mqtt logins set lan --anonymous 192.0.2.0/24", "lan may use no topic")
	n.Expect(t, cli.ExitDone, "", "mqtt logins set lan --all-topics", "updated", "!no topic")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "all topics")
	n.Expect(t, cli.ExitDone, "", "mqtt check door --login lan", `the setting "all topics"`, "!no,")

	n.Expect(t, cli.ExitDone, "", "mqtt allow --login lan --publish a --dry-run", `ends the setting "all topics"`)
	added := n.Expect(t, cli.ExitDone, "", "mqtt allow --login lan --publish a", `ends the setting "all topics"`)
	n.Expect(t, cli.ExitFailed, "", "mqtt logins set lan --all-topics", "gemello mqtt revoke --login lan")

	folder := filepath.Join(t.TempDir(), "hub")
	n.Must(t, "mqtt", "allow", "--devices", "*", "--subscribe", "stays")
	n.Must(t, "export", folder)
	n.Must(t, "apply", folder)
	if err := os.Remove(filepath.Join(folder, "mqtt", strings.TrimSuffix(strings.Fields(added)[1], ":")+".yaml")); err != nil {
		t.Fatal(err)
	}
	n.Must(t, "apply", folder, "--prune")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "192.0.2.0/24 none")
	n.Expect(t, cli.ExitDone, "", "mqtt check a --login lan", "!yes")

	n.Must(t, "mqtt", "sensors", "preset", "zigbee2mqtt", "--via", "login/*")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "by sensor rules")
	n.Expect(t, cli.ExitDone, "", "mqtt check zigbee2mqtt/lock --login lan", "publish: yes, because the sensor rule zigbee2mqtt", "subscribe: no")
	n.Expect(t, cli.ExitDone, "", "mqtt check zigbee2mqtt/lock/set --login lan", "!yes")
}
