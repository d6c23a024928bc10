package demo

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/bench/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/datadir"
)

const (
	demoDevices = 50
	demoRate    = 50 // messages per second of all devices together
)

func demoSites() []string { return []string{"milan", "turin", "rome", "naples", "palermo"} }

// simulateDemo creates the demo's devices through one node, and runs the devices until ctx
// ends. They connect to the addresses that through returns, or to the same node if through is nil.
func simulateDemo(ctx context.Context, c *cli.AdminClient, info *datadir.RunInfo, through func() []string, logger *slog.Logger) error {
	o := devices.Options{
		Devices: demoDevices, Rate: demoRate, Prefix: "demo", Sites: demoSites(), Thermostats: true, OldFormat: true, Leaks: true,
		Registry: adminRegistry{c}.call, Through: through, Logger: logger,
	}
	o.Prepare = func(ctx context.Context, id, site string) error { return installDemoDevice(ctx, c, id, site) }
	f := &cli.AdminFlags{App: &cli.App{}, Admin: info.Admin, TokenFile: info.TokenFile, CA: info.CA, Data: filepath.Dir(info.TokenFile)}
	text, err := c.ConnectionString(ctx, cli.CredentialOf{Policy: simulatePolicy})
	if err != nil {
		return err
	}
	if err := simulateTarget(ctx, f, text, &o); err != nil {
		return err
	}
	_, err = devices.Run(ctx, o)
	return err
}

// SimulateAt is like simulateDemo, with an admin client of its own.
func SimulateAt(ctx context.Context, info *datadir.RunInfo, through func() []string, logger *slog.Logger) error {
	c, err := clientOf(info)
	if err != nil {
		return err
	}
	defer c.Close()
	return simulateDemo(ctx, c, info, through, logger)
}

func clientOf(info *datadir.RunInfo) (*cli.AdminClient, error) {
	f := &cli.AdminFlags{App: &cli.App{}, Admin: info.Admin, TokenFile: info.TokenFile, CA: info.CA}
	return f.Client()
}

// demoTags returns the tags of a device. The devices of a site stand in a ring around its city.
func demoTags(id, site string) map[string]any {
	rooms := []string{"Boiler room", "Cold store", "Workshop", "Office", "Warehouse", "Laboratory", "Canteen", "Server room", "Loading bay", "Reception"}
	cities := map[string][2]float64{"milan": {45.46, 9.19}, "turin": {45.07, 7.69}, "rome": {41.9, 12.7}, "naples": {40.95, 14.6}, "palermo": {37.8, 13.5}}
	number, _ := strconv.Atoi(strings.TrimPrefix(id, "demo-"))
	number = max(number-1, 0)
	room := number / len(cities) % len(rooms)
	north, east := math.Sincos(2 * math.Pi * float64(room) / float64(len(rooms)))
	return map[string]any{
		"site":     site,
		"label":    fmt.Sprintf("%s %d", rooms[room], number%len(cities)+1),
		"position": fmt.Sprintf("%.2f,%.2f", cities[site][0]+0.15*north, cities[site][1]+0.2*east),
	}
}

// installDemoDevice tags a device, and sets the site's target temperature and the fan. A device
// that already has a site is left alone, so a demo with --data keeps the user's changes.
func installDemoDevice(ctx context.Context, c *cli.AdminClient, id, site string) error {
	var twin struct{ Tags struct{ Site any } }
	if err := c.Call(ctx, http.MethodGet, "/twins/"+id, nil, nil, nil, &twin); err != nil || twin.Tags.Site != nil {
		return err
	}
	target := 19 + 1.5*float64(slices.Index(demoSites(), site)) // warmer in the south
	return c.Call(ctx, http.MethodPatch, "/twins/"+id, nil, nil, map[string]any{
		"tags":       demoTags(id, site),
		"properties": map[string]any{"desired": map[string]any{devices.TargetTemperature: target, "fan": false}},
	}, nil)
}
