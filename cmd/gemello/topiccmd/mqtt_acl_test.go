package topiccmd_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/rawmqtt"
	"github.com/gemello/gemello/internal/rawmqtt/mqtttest"
)

const houseACL = `topic read news/#

user owner
topic #

user plug
topic write tele/plug/#
topic read cmnd/plug/+
topic readwrite living room/lamp

pattern read end
pattern home/%u/#
pattern write client/id-%c
pattern deny home/+/key

user guest
topic #
topic deny door/#
topic deny home/guest/x

user panel
topic read home/panel/key
topic read $SYS/#
`

// deliveries lets each user of houseACL subscribe to # and publish to many topics, and returns who got what.
func deliveries(t *testing.T, address string) (all []string) {
	users := []string{"owner", "plug", "guest", "panel", "DVES_USER", ""}
	topics := []string{
		"news/1", "tele/plug/SENSOR", "tele/meter/SENSOR", "cmnd/plug/POWER", "cmnd/plug/a/b", "living room/lamp", "door", "door/code",
		"home/plug/x", "home/plug/key", "home/guest/x", "home/guest/key", "home/panel/key", "home//x", "client/id-c-plug", "client/id-c-",
	}
	publish := func(c *mqtttest.Client, topic, body string) {
		c.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: 1, Topic: topic, Body: body}.Encode(rawmqtt.V311))
		c.Acked(1)
	}
	connect := func(user, prefix string) *mqtttest.Client {
		hello := rawmqtt.Connect{ClientID: prefix + user, User: user}
		if user != "" {
			hello.Password = "DVES_PASS"
		}
		return connectAs(t, address, hello)
	}

	var readers []*mqtttest.Client
	for _, user := range users {
		readers = append(readers, connect(user, "reader-"))
		readers[len(readers)-1].Subscribe(0, "#")
	}
	for _, user := range users {
		writer := connect(user, "c-")
		for _, topic := range topics {
			publish(writer, topic, "from "+user)
		}
	}
	publish(connect("owner", "last-"), "end", "end")

	for i, reader := range readers {
		for m := reader.Next(); m.Topic != "end"; m = reader.Next() {
			all = append(all, users[i]+" got "+m.Topic+" "+m.Body)
		}
	}
	return all
}

func TestAnImportedACLDeliversWhatMosquittoDelivers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	acl := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(acl, []byte(houseACL), 0o600); err != nil {
		t.Fatal(err)
	}

	passwords, stopMosquitto := startMosquitto(t, address, "allow_anonymous true\nacl_file "+acl, "owner", "plug", "guest", "panel")
	want := deliveries(t, address)
	stopMosquitto()
	if !slices.Contains(want, "owner got client/id-c-plug from plug") || slices.Contains(want, "guest got door/code from owner") {
		t.Fatalf("Mosquitto does not follow the ACL: %q", want)
	}

	n := cmdtest.StartNode(t, t.TempDir(), "--mqtt.broker", "--mqtt.passwords_without_tls", "--listeners.mqtt", address, "--listeners.await_mqtt")
	n.Expect(t, cli.ExitFailed, "", "mqtt logins import "+passwords, "line 1 of the ACL", "--anonymous")
	n.Expect(t, cli.ExitDone, "", "mqtt logins list", "!owner")
	n.Must(t, "mqtt", "logins", "set", "lan", "--anonymous", "127.0.0.1")
	n.Expect(t, cli.ExitDone, "", "mqtt logins import "+passwords, "login plug: created", "login lan: updated", "line 23 of the ACL has no effect")
	n.Must(t, "mqtt", "sensors", "preset", "tasmota", "--via", "login/*")

	if got := deliveries(t, address); !slices.Equal(got, want) {
		t.Errorf("the hub:\n%s\n\nMosquitto:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	n.Expect(t, cli.ExitDone, "", "mqtt check door/code --login guest", "makes an exception", "!yes")
	n.Expect(t, cli.ExitDone, "", "mqtt check client/id-7 --login plug --client-id 7", "publish: yes")

	// A folder has the imported rules as they are.
	folder := filepath.Join(t.TempDir(), "hub")
	n.Must(t, "export", folder)
	n.Must(t, "diff", folder)
	n.Expect(t, cli.ExitDone, "", "mqtt logins import "+passwords, "login plug: unchanged", "!updated")

	// Another ACL replaces the imported rules, and keeps those of an admin.
	n.Must(t, "mqtt", "allow", "--login", "guest", "--publish", "own/#", "--except", "own/key")
	n.Expect(t, cli.ExitFailed, "user plug\ntopic a\ntopic a/#/b", "mqtt logins import --acl - "+passwords, "line 3")
	n.Expect(t, cli.ExitDone, "user plug\ntopic only", "mqtt logins import --acl - "+passwords, "owner", "may use no topic")
	n.Expect(t, cli.ExitDone, "", "mqtt rules", "login plug only only", "own/# (except own/key)", "!door", "!news", "!tele/plug")
}
