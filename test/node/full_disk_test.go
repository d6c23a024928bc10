package node

import (
	"context"
	"net/http"
	"os"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/sinks/definition"
)

func TestFeaturesOpenOnAFullDiskAndAreConfiguredLater(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	start := func(c *config.Config, freeFile string) *wiretest.Node {
		return wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
			return hub.Serve(ctx, hub.Options{Config: c, Features: features.All(features.Options{}), FreeFile: freeFile, Ready: ready})
		})
	}
	data := t.TempDir()
	start(wiretest.Config(data), "").Stop()

	c, freeFile := wiretest.Config(data), configtest.File(t, "free", "0")
	c.Sinks = []definition.Sink{{Name: "postponed", Topic: c.Hub + ".dead-letter", Files: "letters"}}
	n := start(c, freeFile)
	hubtest.Eventually(t, "the full disk", func() bool { return n.Component("disk").State == api.Unavailable })
	n.Must("GET", "/enrollment-groups", "")
	if err := os.Remove(freeFile); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the configured sink", func() bool {
		status, _ := n.Admin("GET", "/sinks/postponed", "")
		return status == http.StatusOK
	})
}
