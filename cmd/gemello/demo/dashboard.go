package demo

import (
	"context"
	_ "embed"
	"net/http"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/dashfile"
)

const Dashboard = "fleet"

//go:embed dashboard.yaml
var demoDashboardFile string

// demoMap is a rough outline of Italy, within the bounds that the dashboard gives it.
//
//go:embed map.png
var demoMap []byte

// installDemoDashboard creates the demo's dashboard. A dashboard with the same name is left alone, so a
// demo with --data keeps the user's changes.
func installDemoDashboard(ctx context.Context, c *cli.AdminClient) error {
	d, err := dashfile.Parse(Dashboard+".yaml", []byte(demoDashboardFile))
	if err != nil {
		return err
	}
	if err := createUnlessPresent(ctx, c, "/dashboards/"+d.Name, d); err != nil {
		return err
	}
	path := "/dashboards/" + d.Name + "/pictures/italy"
	if err := c.Call(ctx, http.MethodGet, path, nil, nil, nil, new(catalog.Picture)); client.StatusOf(err) != http.StatusNotFound {
		return err
	}
	return c.Call(ctx, http.MethodPut, path, nil, nil, catalog.Picture{Data: demoMap}, nil)
}

func createUnlessPresent(ctx context.Context, c *cli.AdminClient, path string, body any) error {
	err := c.Call(ctx, http.MethodPut, path, nil, cli.CreateOnly(), body, nil)
	if client.StatusOf(err) == http.StatusPreconditionFailed {
		return nil
	}
	return err
}
