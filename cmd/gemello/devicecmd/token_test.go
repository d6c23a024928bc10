package devicecmd_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

// TestAHubWithoutHTTPSIsUsedFromAShell types what the first hour with a hub has, as a user
// who may not open port 443.
func TestAHubWithoutHTTPSIsUsedFromAShell(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--listeners.https=")
	stop := n.Simulate(t, "--devices", "2", "--rate", "50")
	var line string
	hubtest.Eventually(t, "a simulated message", func() bool {
		line = n.Must(t, "tail", "--from", "start", "--limit", "1", "--follow=false")
		return line != ""
	})
	stop()
	if !strings.Contains(line, `"topic":"gemello.events"`) || !strings.Contains(line, "sim-000") {
		t.Errorf("tail without a topic: %s", line)
	}
	if got := n.Must(t, "status"); !strings.Contains(got, "hub gemello on localhost") || !strings.Contains(got, "  kafka     127.0.0.1:") {
		t.Errorf("status: %s", got)
	}
	n.AwaitStatus(t, "devices: 2 registered, ")
	n.Must(t, "pipeline", "apply", "warm", "--query", "SELECT deviceId INTO rows FROM devices")
	for args, want := range map[string]string{
		"twin get sim-": "sim-0001 sim-0002", "twin get sim-0002": "", "connection-string --device s": "sim-0001 sim-0002",
		"pipeline explain ": "warm", "tail r": "rows", "tail gemello.e": "gemello.events", "twin patch sim-0001 ": "",
	} {
		_, out, _ := cmdtest.Shell{Env: map[string]string{"GEMELLO_DATA": n.Data}}.Run(t, append([]string{"__complete"}, strings.Split(args, " ")...)...)
		names, _, _ := strings.Cut(out, ":")
		if got := strings.Join(strings.Fields(names), " "); got != want {
			t.Errorf("%s<Tab>: %q, want %q", args, got, want)
		}
	}
}

func TestTokenAdmitsAnyMQTTClient(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d$1")
	var told printedToken
	if err := json.Unmarshal([]byte(n.Must(t, "token", "--device", "d$1", "--mqtt", "--json", "--for", "2h")), &told); err != nil {
		t.Fatal(err)
	}
	if left := time.Until(told.Expires); left < 119*time.Minute || left > 2*time.Hour {
		t.Errorf("valid for %v", left)
	}
	m := told.MQTT
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := tls.Dial("tcp", net.JoinHostPort(m.Host, fmt.Sprint(m.Port)), trust)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	client := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn)})
	ack, err := client.Connect(ctx, &paho.Connect{
		ClientID: m.ClientID, CleanStart: true, KeepAlive: 30,
		Username: m.UserName, UsernameFlag: true, Password: []byte(told.Token), PasswordFlag: true,
	})
	if err != nil {
		t.Fatalf("%v (%+v)", err, ack)
	}
	if _, err := client.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: m.Subscribe, QoS: 1}}}); err != nil {
		t.Error(err)
	}
	if _, err := client.Publish(ctx, &paho.Publish{Topic: m.Publish, QoS: 1, Payload: []byte(`{"temperature":21.5}`)}); err != nil {
		t.Error(err)
	}
	if err := client.Disconnect(&paho.Disconnect{}); err != nil {
		t.Error(err)
	}

	for args, says := range map[string]string{
		"token": "specify either", "token --device a --policy b": "specify either", "token --policy service --mqtt": "--device",
		"token --device a --for -1h": "a positive duration", "token --module m --policy p": "--device",
	} {
		if code, _, stderr := n.Run(t, "", strings.Fields(args)...); code != cli.ExitUsage || !strings.Contains(stderr, says) {
			t.Errorf("%s: %d, %s; want %q", args, code, stderr, says)
		}
	}
	if got := n.Must(t, "connection-string", "--device", "d$1", "--hostname", "hub.example.com"); !strings.HasPrefix(got, "HostName=hub.example.com;DeviceId=d$1;") {
		t.Error(got)
	}
	if first, second := n.Must(t, "connection-string", "--policy", "service"), n.Must(t, "connection-string", "--policy", "service", "--secondary"); first == second {
		t.Error("both keys are the same")
	}
}

// What a command proposes next works as it is printed, wherever the data directory lies.
func TestHintsCanBePasted(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "le hub"))
	said := n.Must(t, "device", "create", "sensor($1)")
	_, hint, ok := strings.Cut(strings.TrimSpace(said), "its connection string, run: ")
	words, err := cmdtest.ShellWords(hint)
	if !ok || err != nil {
		t.Fatalf("%q: %v", said, err)
	}
	code, stdout, stderr := cmdtest.Shell{}.Run(t, words[1:]...)
	if code != cli.ExitDone || !strings.Contains(stdout, ";DeviceId=sensor($1);") {
		t.Errorf("%s: code %d, %s%s", hint, code, stdout, stderr)
	}
}

// printedToken is the output of gemello token --mqtt --json.
type printedToken struct {
	Token   string
	Expires time.Time
	MQTT    struct {
		Host, ClientID, UserName, Publish, Subscribe string
		Port                                         int
	}
}
