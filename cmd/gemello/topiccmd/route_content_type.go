package topiccmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/printable"
)

// warnAboutContentType repeats a route test without the content type and encoding that
// the command supplied by default, and warns about each route whose result changes. Many
// devices set neither, and their messages would be routed differently than the test shows.
func warnAboutContentType(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, t api.RoutingTest, with *api.RoutingVerdict) error {
	t.SystemProperties = nil
	var without api.RoutingVerdict
	if err := c.Call(ctx, "POST", "/routing/test", nil, nil, t, &without); err != nil {
		return err
	}
	warned := false
	for _, r := range with.Routes {
		if !slices.ContainsFunc(without.Routes, func(other api.RouteVerdict) bool { return other.Name == r.Name && other.Matched != r.Matched }) {
			continue
		}
		result := "matches"
		if !r.Matched {
			result = "fails to match"
		}
		fmt.Fprintf(f.App.Stderr, "gemello: warning: route %s %s only because this test set the content type application/json and the encoding utf-8.\n", printable.Text(r.Name), result)
		warned = true
	}
	if warned {
		fmt.Fprintln(f.App.Stderr, "A real device must set both too. Over MQTT, append $.ct=application%2Fjson&$.ce=utf-8 to the topic.")
	}
	return nil
}
