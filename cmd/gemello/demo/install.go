package demo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/folder/kinds"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/examples"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/sql/pipeline"
)

// Replaced returns the kinds of the demo's resources in whose place a configuration has its own.
func Replaced(c *config.Config) (replaced []resource.Kind) {
	if len(c.Pipelines) > 0 {
		replaced = append(replaced, resource.Pipeline)
	}
	if _, given := c.Origin["alarms"]; given {
		replaced = append(replaced, resource.Alarm)
	}
	return replaced
}

// Install creates the resources of examples/demo, with a window in place of [Window]. It leaves an existing
// resource alone, so a demo with --data keeps the user's changes.
func Install(ctx context.Context, info *datadir.RunInfo, window string, without ...resource.Kind) error {
	c, err := clientOf(info)
	if err != nil {
		return err
	}
	defer c.Close()
	files, _ := fs.Sub(examples.Files, "demo") // the name is valid
	f := folder.Load(folder.Options{FS: files, Dir: "examples/demo", Kinds: kinds.All()})
	for _, item := range f.Items {
		if slices.Contains(without, item.Kind) {
			continue
		}
		if d, ok := item.Definition.(*pipeline.Definition); ok {
			d.Query = strings.ReplaceAll(d.Query, Window, window)
		}
		call := &folder.Call{Client: c.Client, Folder: f.Name, Planned: &resource.Effect{}}
		err := item.Put(ctx, call)
		// The nodes of a new cluster refuse some kinds until they have all met.
		for tries := 300; tries > 0 && client.StatusOf(err) == http.StatusServiceUnavailable && pause.For(ctx, 200*time.Millisecond); tries-- {
			err = item.Put(ctx, call)
		}
		if err != nil && client.StatusOf(err) != http.StatusPreconditionFailed {
			return fmt.Errorf("cannot create the demo's %s: %w", item.Title(), err)
		}
	}
	return errors.Join(f.Errors...)
}
