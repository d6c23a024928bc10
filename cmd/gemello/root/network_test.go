package root_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/root"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/logtest"
)

// recordingNetwork is the machine's network, and remembers the addresses that were used through it.
type recordingNetwork struct {
	sockets.Network
	bound, dialed sync.Map
}

func (n *recordingNetwork) Listen(network, address string) (net.Listener, error) {
	l, err := n.Network.Listen(network, address)
	if err == nil {
		n.bound.Store(l.Addr().String(), true)
	}
	return l, err
}

func (n *recordingNetwork) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	n.dialed.Store(address, true)
	return n.Network.DialContext(ctx, network, address)
}

func TestANodeAndItsCommandsUseTheGivenNetwork(t *testing.T) {
	network := &recordingNetwork{Network: sockets.OrMachine(nil)}
	log := logtest.Serve(t, logtest.Options{})
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)

	c := wiretest.Config(t.TempDir())
	c.Log.Kafka, c.Routing.PrivateWebhooks = []string{log.Addr()}, true
	n := wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{
			Config: c, Logger: hub.NewLogger(c.Logging, t.Output()), Ready: ready, Features: features.All(features.Options{}),
			Network: network, NoMemoryWatch: true,
		})
	})

	app := &cli.App{
		Stdout: t.Output(), Stderr: t.Output(), LookupEnv: func(string) (string, bool) { return "", false },
		Network: network, NoSignals: true,
	}
	if code := root.Run(t.Context(), app, []string{"sink", "apply", "pager", "--alarms", "--webhook", receiver.URL, "--data", c.Data}); code != cli.ExitDone {
		t.Fatalf("exit code %d", code)
	}

	for name, addresses := range n.Info.Listen {
		for _, address := range addresses {
			if _, found := network.bound.Load(address); !found {
				t.Errorf("the listener %s on %s bypassed the network", name, address)
			}
		}
	}
	for _, address := range []string{log.Addr(), n.Info.Admin, receiver.URL} {
		if _, found := network.dialed.Load(strings.TrimPrefix(address, "http://")); !found {
			t.Errorf("the connection to %s bypassed the network", address)
		}
	}
}
