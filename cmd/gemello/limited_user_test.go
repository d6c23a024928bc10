package main

import (
	"encoding/json"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

func TestALimitedUserGetsTheStatusOfTheGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := startTestNode(t, t.TempDir())
	n.must(t, "device", "create", "own")
	n.must(t, "device", "create", "other")
	var user struct{ Secret string }
	if err := json.Unmarshal([]byte(n.must(t, "user", "create", "v", "--role", "viewer", "--devices", "deviceId = 'own'", "--json")), &user); err != nil {
		t.Fatal(err)
	}
	secret := configtest.File(t, "secret", user.Secret)
	n.prints(t, exitDone, "devices: 1 registered, 0 connected, 0 disabled\nyou are limited to a group of devices", "status", "--token-file", secret)
	for _, line := range []string{"alarm list", "alarm events", "alarm rules"} {
		n.expect(t, exitDone, "", line+" --token-file "+secret, "you see only the alarms")
		n.expect(t, exitDone, "", line, "!you see only")
	}
	n.prints(t, exitFailed, "run gemello history DEVICE", "tail", "--token-file", secret)
}
