package topiccmd_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

// startMosquitto runs Mosquitto with some settings, and returns its password file. The user DVES_USER and the
// other users have the password DVES_PASS.
func startMosquitto(t *testing.T, address, settings string, users ...string) (passwords string, stop func()) {
	program, err := exec.LookPath("mosquitto")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/mosquitto")
	}
	if err != nil {
		t.Skip("mosquitto is not installed; apt-get install mosquitto")
	}

	dir := t.TempDir()
	passwords, conf := filepath.Join(dir, "passwd"), filepath.Join(dir, "mosquitto.conf")
	if out, err := exec.Command("mosquitto_passwd", "-c", "-b", passwords, "DVES_USER", "DVES_PASS").CombinedOutput(); err != nil {
		t.Fatalf("mosquitto_passwd: %v: %s", err, out)
	}
	for _, user := range users {
		if out, err := exec.Command("mosquitto_passwd", "-b", passwords, user, "DVES_PASS").CombinedOutput(); err != nil {
			t.Fatalf("mosquitto_passwd: %v: %s", err, out)
		}
	}
	host, port, _ := net.SplitHostPort(address)
	// Started by root, Mosquitto would change to a user who cannot read the test's files.
	if err := os.WriteFile(conf, fmt.Appendf(nil, "user root\nlistener %s %s\npassword_file %s\n%s\n", port, host, passwords, settings), 0o600); err != nil {
		t.Fatal(err)
	}

	broker := exec.Command(program, "-c", conf)
	if err := broker.Start(); err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		_ = broker.Process.Kill()
		_ = broker.Wait()
	})
	t.Cleanup(stop)
	return passwords, stop
}

// connectPlain is connectAs for the user DVES_USER.
func connectPlain(t *testing.T, address string, hello rawmqtt.Connect) *mqtttest.Client {
	t.Helper()
	hello.User, hello.Password = "DVES_USER", "DVES_PASS"
	return connectAs(t, address, hello)
}

// connectAs waits for the port to open, and must then be admitted at the first attempt.
func connectAs(t *testing.T, address string, hello rawmqtt.Connect) *mqtttest.Client {
	t.Helper()
	c := &mqtttest.Client{T: t, Timeout: hubtest.Patience, Park: true}
	hubtest.Eventually(t, "the port", func() bool {
		c.Conn, _ = net.Dial("tcp", address)
		return c.Conn != nil
	})
	t.Cleanup(func() { c.Conn.Close() })

	if err := c.Connect(hello); err != nil || c.Code != 0 {
		t.Fatalf("%s: CONNACK %d, %v", hello.ClientID, c.Code, err)
	}
	return c
}

// This test follows docs/guides/move-from-mosquitto.md.
func TestTheHubTakesMosquittosPlace(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	passwords, stopMosquitto := startMosquitto(t, address, "")
	before := connectPlain(t, address, rawmqtt.Connect{})
	before.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1 | rawmqtt.Retain, ID: 1, Topic: "homeassistant/config", Body: "\xff\x00"}.Encode(rawmqtt.V311))
	before.Acked(1)

	n := cmdtest.StartNode(t, t.TempDir(), "--mqtt.broker", "--mqtt.wrap_values", "--mqtt.passwords_without_tls", "--listeners.mqtt", address, "--listeners.await_mqtt")
	n.AwaitStatus(t, "Another program still has port")
	n.Expect(t, cli.ExitDone, "", "mqtt logins import "+passwords, "login DVES_USER: created", "DVES_USER may use all topics")
	n.Expect(t, cli.ExitDone, "", "mqtt sensors preset tasmota shelly zigbee2mqtt --via login/*", "tasmota: created", "!warning")
	n.Expect(t, cli.ExitFailed, "wrong\n", "mqtt copy mqtt://"+address+" --user DVES_USER --password-file -", "rejected the connection")
	n.Expect(t, cli.ExitDone, "DVES_PASS\n", "mqtt copy mqtt://"+address+" --user DVES_USER --password-file -", "copied 1 retained message")
	stopMosquitto()

	app := connectPlain(t, address, rawmqtt.Connect{ClientID: "app"})
	app.Subscribe(1, "#")
	if m := app.Received(); m.Topic != "homeassistant/config" || m.Body != "\xff\x00" {
		t.Errorf("the retained message is %+v", m)
	}

	plug := connectPlain(t, address, rawmqtt.Connect{Protocol: "MQIsdp", Level: 3, ClientID: "DVES_1", WillTopic: "tele/plug/LWT", WillBody: "Offline"})
	others := connectPlain(t, address, rawmqtt.Connect{})
	for i, topic := range []string{
		"tele/plug/SENSOR", "shellies/gen1/relay/0/power", "gen2/status/switch:0", "zigbee2mqtt/hall",
		"shellies/announce", "shellies/ghost/relay/0/command", "zigbee2mqtt/bridge/state", "zigbee2mqtt/ghost/set", "cmnd/ghost/POWER",
		"shellies/ghost/rpc", "zigbee2mqtt/ghost/set/color/x",
	} {
		others.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: 1, Topic: topic, Body: fmt.Sprintf(`{"n":%d}`, i)}.Encode(rawmqtt.V311))
		others.Acked(1)
		if m := app.Received(); m.Topic != topic {
			t.Errorf("got %+v, want the topic %s", m, topic)
		}
	}
	plug.Conn.Close()
	if m := app.Received(); m.Body != "Offline" {
		t.Errorf("the will is %+v", m)
	}

	devices := n.Must(t, "query", "SELECT deviceId FROM devices")
	if strings.Count(devices, "deviceId") != 4 {
		t.Errorf("the devices are %s", devices)
	}
	for id, want := range map[string]string{"plug": `"LWT":"Offline"`, "gen1": `"n":1`, "gen2": `"n":2`, "zigbee-hall": `"n":3`} {
		cmdtest.Poll(t, "the history of "+id, func() bool { return strings.Contains(n.Must(t, "history", id, "--from", "start", "--json"), want) })
	}

	n.Must(t, "device", "create", "nas")
	others.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: 1, Topic: "nas/online", Body: "true"}.Encode(rawmqtt.V311))
	others.Acked(1)
	n.Expect(t, cli.ExitDone, "", "mqtt sensors list", "!warning", "as shelly")
}

func TestLoginsAreManagedWithoutShowingAPassword(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	n := cmdtest.StartNode(t, t.TempDir(), "--mqtt.broker", "--listeners.mqtt", address)

	n.Expect(t, cli.ExitDone, "hunter2\n", "mqtt logins set a@b.c --password-file -", "login a@b.c: created", "passwords_without_tls", "!hunter2")
	n.Expect(t, cli.ExitDone, "", "mqtt logins set a@b.c --anonymous 192.0.2.0/24", "updated")
	n.Expect(t, cli.ExitFailed, "", "mqtt logins set lan --anonymous 0.0.0.0/0", "would admit everybody")
	n.Expect(t, cli.ExitFailed, "plain:hunter2\n", "mqtt logins import -", "line 1", "!hunter2")
	n.Expect(t, cli.ExitFailed, "", "mqtt sensors preset tasmota --via a@b.c", "write login/a@b.c")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "a@b.c set 192.0.2.0/24 none")

	n.Expect(t, cli.ExitDone, "", "mqtt allow --login a@b.c --publish tele/#", "login a@b.c may publish")
	n.Expect(t, cli.ExitDone, "", "mqtt check cmnd/x --login a@b.c", "no, because", "gemello mqtt allow --login 'a@b.c'")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "by rules")

	plain := &mqtttest.Client{T: t, Timeout: hubtest.Patience}
	plain.Conn, err = net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Conn.Close()
	if err := plain.Connect(rawmqtt.Connect{User: "a@b.c", Password: "hunter2"}); err != nil || plain.Code == 0 {
		t.Errorf("a password without TLS: CONNACK %d, %v", plain.Code, err)
	}
	n.Expect(t, cli.ExitDone, "", "refusals", "login a@b.c", "only over TLS", "!hunter2")

	n.Expect(t, cli.ExitDone, "", "mqtt logins delete a@b.c", "deleted login a@b.c")
	n.Expect(t, cli.ExitDone, "", "audit", "mqtt/logins/a@b.c", "!hunter2", "!argon2")
}

func TestACopyFailsIfTheHubCannotRetainEverything(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}

	startMosquitto(t, address, "")
	before := connectPlain(t, address, rawmqtt.Connect{})
	for i := range 12 {
		large := rawmqtt.Publish{Flags: rawmqtt.QoS1 | rawmqtt.Retain, ID: 1, Topic: fmt.Sprint("big/", i), Body: strings.Repeat("x", 200_000)}
		before.Send(large.Encode(rawmqtt.V311))
		before.Acked(1)
	}

	n := cmdtest.StartNode(t, t.TempDir(), "--mqtt.broker", "--mqtt.retained_memory", "1MiB")
	n.Expect(t, cli.ExitFailed, "DVES_PASS\n", "mqtt copy mqtt://"+address+" --user DVES_USER --password-file -", "raise mqtt.retained_memory", "of 12 retained")
}
