package devicecmd_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestRefusalsAndFiguresArePrinted(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	if got := n.Must(t, "refusals"); got != "this node has no rejected connections to show\n" {
		t.Errorf("refusals printed %q", got)
	}
	n.Must(t, "device", "create", "d1")
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}, Timeout: hubtest.Patience}
	resp, err := client.Post(fmt.Sprintf("https://localhost:%d/devices/d1/messages/events?api-version=2021-04-12", n.Info.Ports["https"]), "text/plain", strings.NewReader("x"))
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	for _, args := range [][]string{{"refusals"}, {"refusals", "d1", "--limit", "1"}} {
		if got := n.Must(t, args...); !strings.Contains(got, "neither a SAS token nor a client certificate; configure the device with its connection string") || strings.Count(got, "\n") != 2 {
			t.Errorf("%v printed %q", args, got)
		}
	}
	if got := n.Must(t, "refusals", "d2"); strings.Contains(got, "d1") {
		t.Errorf("refusals of d2: %q", got)
	}
	if code, _, _ := n.Run(t, "", "refusals", "--limit", "0"); code != cli.ExitUsage {
		t.Errorf("--limit 0: %d", code)
	}

	var memory string
	hubtest.Eventually(t, "the first sample of the memory", func() bool {
		memory = n.Must(t, "metrics", "memory")
		return strings.HasSuffix(memory, " MB\n")
	})
	if !strings.HasPrefix(memory, "TIME ") || strings.Count(memory, "\n") < 13 {
		t.Errorf("metrics memory printed\n%s", memory)
	}
	for _, args := range [][]string{{"metrics"}, {"metrics", "nothing"}, {"metrics", "memory", "--since", "yesterday"}} {
		if code, _, stderr := n.Run(t, "", args...); code != cli.ExitUsage {
			t.Errorf("%v: %d %s", args, code, stderr)
		}
	}
}

func TestRefusalsShowsAPublishToAWrongTopic(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "device", "create", "d1")
	var token printedToken
	if err := json.Unmarshal([]byte(n.Must(t, "token", "--device", "d1", "--mqtt", "--json")), &token); err != nil {
		t.Fatal(err)
	}
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	// publish waits until the refusals, which it returns, contain want.
	publish := func(topic, want string) (refusals string) {
		t.Helper()
		m := token.MQTT
		conn, err := tls.Dial("tcp", net.JoinHostPort(m.Host, fmt.Sprint(m.Port)), trust)
		if err != nil {
			t.Fatal(err)
		}
		c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: hubtest.Patience})
		if _, err := c.Connect(t.Context(), &paho.Connect{
			ClientID: m.ClientID, CleanStart: true, KeepAlive: 60, Username: m.UserName, UsernameFlag: true, Password: []byte(token.Token), PasswordFlag: true,
		}); err != nil {
			t.Fatal(err)
		}
		defer func() { conn.Close(); <-c.Done() }()
		if _, err := c.Publish(t.Context(), &paho.Publish{Topic: topic, Payload: []byte("21")}); err != nil {
			t.Fatal(err)
		}
		hubtest.Eventually(t, want+" among the refusals", func() bool {
			refusals = n.Must(t, "refusals", "d1")
			return strings.Contains(refusals, want)
		})
		return refusals
	}
	publish("sensors/temp", `unknown topic "sensors/temp"; publish telemetry to devices/d1/messages/events/`)
	// Another topic replaces the first one, so a device cannot fill the list.
	got := publish("a/\x1b[2J/"+strings.Repeat("-", 5000), `"a/\x1b[2J/---`)
	if fields := strings.Fields(got); strings.Count(got, "\n") != 2 || len(got) > 600 || fields[8] != "2" || fields[10] != "mqtts" {
		t.Errorf("want one short entry with a count of 2:\n%s", got)
	}
	if got := publish("b/SharedAccessKey=secret", `"b/`); strings.Contains(got, "secret") {
		t.Errorf("a key in a topic is shown:\n%s", got)
	}
	publish("devices/d2/messages/events/", "belongs to another device")
}
