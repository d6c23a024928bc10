package node

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAKafkaSinkWaitsForTheUpgrade(t *testing.T) {
	slowInParallel(t)
	// Without the feature that declares the gate, the gate stays closed as it does during an upgrade.
	earlier := slices.DeleteFunc(features.All(features.Options{}), func(f hub.Feature) bool { return f.Name == schemaregistry.Feature().Name })
	n := wiretest.Start(t, historyConfig(t), func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{Config: c, Features: earlier, Ready: ready})
	})
	n.Must("PUT", "/topics/copy", "{}")
	status, answer := n.Admin("PUT", "/sinks/copy", `{"topic":"gemello.events","kafka":"local","kafkaTopic":"copy"}`)
	if status != http.StatusServiceUnavailable || !strings.Contains(answer, "Kafka sinks cannot be used until all nodes are upgraded") {
		t.Errorf("got %d: %s", status, answer)
	}
}
