package node

import (
	"context"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/wiretest"
)

// brokerEnv turns on the MQTT broker of a node in a process of its own.
const brokerEnv = "GEMELLO_TEST_MQTT_BROKER"

func TestMain(m *testing.M) {
	if wiretest.IsNodeProcess() {
		os.Exit(wiretest.RunNode(func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
			c.MQTT.Broker = os.Getenv(brokerEnv) != ""
			return hub.Serve(ctx, hub.Options{Config: c, Features: features.All(features.Options{}), Logger: hub.NewLogger(c.Logging, os.Stderr), Ready: ready})
		}))
	}
	goleak.VerifyTestMain(m)
}

// startNode runs a hub with the given features until the test ends.
func startNode(t *testing.T, list []hub.Feature, change ...func(*config.Config)) *wiretest.Node {
	t.Helper()
	c := wiretest.Config(t.TempDir())
	for _, f := range change {
		f(c)
	}
	return wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{Config: c, Features: list, Ready: ready})
	})
}

// newWireNode runs a hub with all features, and returns a client.
func newWireNode(t *testing.T, change ...func(*config.Config)) *wiretest.Client {
	t.Helper()
	return wiretest.NewClient(startNode(t, features.All(features.Options{}), change...))
}
