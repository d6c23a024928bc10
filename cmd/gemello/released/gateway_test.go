package released_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
)

// The gateway in the data of releases since 8f530b4f, and its child.
const (
	releasedGateway = "gw1"
	releasedChild   = "behind"
)

func releasedGatewayArchive(release string) string {
	return filepath.Join("..", "testdata", "released", "gateway", release+".tar.gz")
}

// startReleasedGateway starts a gateway of the hub, with the hub's binary.
func startReleasedGateway(t *testing.T, h *cmdtest.KilledHub, data string) *cmdtest.KilledHub {
	t.Helper()
	info, _ := h.At()
	_, port, err := net.SplitHostPort(info.Listen["https"][0])
	if err != nil {
		t.Fatal(err)
	}
	connection := h.CLI("connection-string", "--device", releasedGateway, "--hostname", "127.0.0.1:"+port)
	return cmdtest.Shell{}.StartKilled(t, h.Exe, data, "edge", "run", "--connection", configtest.File(t, "connection.txt", connection), "--hub-ca", info.CA,
		"--listeners.amqps", "127.0.0.1:0", "--edge.engine", filepath.Join(data, "no-engine"))
}

// writeReleasedGateway returns a gateway that knows its child.
func writeReleasedGateway(t *testing.T, h *cmdtest.KilledHub, key credential.Key) *cmdtest.KilledHub {
	t.Helper()
	h.CLI("device", "create", releasedGateway, "--edge")
	h.CLI("device", "create", releasedChild, "--parent", releasedGateway, "--primary-key", cmdtest.MovedKey, "--secondary-key", cmdtest.MovedKey)
	gateway := startReleasedGateway(t, h, filepath.Join(t.TempDir(), "gw"))
	gateway.Connect(device.Ref{Device: releasedChild}, key).Close()
	return gateway
}

// writeReleasedBacklog fills a gateway whose hub is down, then kills the gateway and archives it.
func writeReleasedBacklog(t *testing.T, gateway *cmdtest.KilledHub, key credential.Key, release string) {
	t.Helper()
	child := gateway.Connect(device.Ref{Device: releasedChild}, key)
	for i := range 3 {
		child.Send(fmt.Sprintf(`{"text":"stored-%d"}`, i+1))
	}
	child.Close()
	backlog := regexp.MustCompile(`backlog +3 messages`)
	hubtest.Eventually(t, "the backlog", func() bool {
		_, status, _ := cmdtest.Shell{}.Run(t, "edge", "status", "--data", gateway.Data)
		return backlog.MatchString(status)
	})
	gateway.Kill()
	if err := os.Remove(filepath.Join(gateway.Data, datadir.RunFile)); err != nil {
		t.Fatal(err)
	}
	if err := packDir(gateway.Data, releasedGatewayArchive(release)); err != nil {
		t.Fatal(err)
	}
}

// checkReleasedGateway checks that the gateway's backlog reaches the hub once and in order, and
// that a new message follows the backlog.
func checkReleasedGateway(t *testing.T, h *cmdtest.KilledHub, release string) {
	t.Helper()
	data := filepath.Join(t.TempDir(), "gw")
	if err := unpackDir(releasedGatewayArchive(release), data); err != nil {
		t.Fatal(err)
	}
	key, err := credential.ParseKey(cmdtest.MovedKey)
	if err != nil {
		t.Fatal(err)
	}
	gateway := startReleasedGateway(t, h, data)
	defer gateway.Kill()
	child := gateway.Connect(device.Ref{Device: releasedChild}, key)
	defer child.Close()
	child.Send(`{"text":"stored-4"}`)
	text := regexp.MustCompile(`stored-\d`)
	var got []string
	hubtest.Eventually(t, "the child's messages", func() bool {
		got = text.FindAllString(h.CLI("tail", "--telemetry", "--from", "start", "--follow=false"), -1)
		return slices.Contains(got, "stored-4")
	})
	if want := []string{"stored-1", "stored-2", "stored-3", "stored-4"}; !slices.Equal(got, want) {
		t.Errorf("the hub received %q, want %q", got, want)
	}
}
