package demo

import (
	"context"
	_ "embed"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/pause"
)

const demoType = "thermostat"

//go:embed type.yaml
var demoTypeFile string

// installDemoType creates the type of the demo's devices, unless the hub has a type with that name. The
// nodes of a new cluster refuse types until they have all met.
func installDemoType(ctx context.Context, c *cli.AdminClient) error {
	for tries := 300; ; tries-- {
		err := createUnlessPresent(ctx, c, "/types/"+demoType, map[string]string{"yaml": demoTypeFile})
		if client.StatusOf(err) != http.StatusServiceUnavailable || tries == 0 || !pause.For(ctx, 200*time.Millisecond) {
			return err
		}
	}
}
