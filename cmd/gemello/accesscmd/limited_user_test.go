package accesscmd_test

import (
	"encoding/json"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestALimitedUserGetsTheStatusOfTheGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "own")
	n.Must(t, "device", "create", "other")
	var user struct{ Secret string }
	if err := json.Unmarshal([]byte(n.Must(t, "user", "create", "v", "--role", "viewer", "--devices", "deviceId = 'own'", "--json")), &user); err != nil {
		t.Fatal(err)
	}
	secret := configtest.File(t, "secret", user.Secret)
	n.Prints(t, cli.ExitDone, "devices: 1 registered, 0 connected, 0 disabled\nyou are limited to a group of devices", "status", "--token-file", secret)
	for _, line := range []string{"alarm list", "alarm events", "alarm rules"} {
		n.Expect(t, cli.ExitDone, "", line+" --token-file "+secret, "you see only the alarms")
		n.Expect(t, cli.ExitDone, "", line, "!you see only")
	}
	n.Prints(t, cli.ExitFailed, "run gemello history DEVICE", "tail", "--token-file", secret)
}
