package past

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

// finishedDays matches the files that other programs may read, within the history's location.
const finishedDays = "devices/date=*/*.parquet"

// maxBytes is the default of history.max_bytes, on which the size of a merged file depends.
const maxBytes = 10 << 30

// startNode starts the hub's only node with the history that writeFiles has written.
func (r *run) startNode(ctx context.Context) (*bench.Node, error) {
	return r.startWith(ctx, "--history.location", r.location, "--history.keep", fmt.Sprintf("%dd", r.Days+2))
}

func (r *run) startWith(ctx context.Context, args ...string) (*bench.Node, error) {
	return bench.StartNodeIn(ctx, r.Binary, r.dir, r.Host, slices.Concat(args, r.ServeArgs)...)
}

// writeFiles creates a hub, and gives it a history with the fleet's readings. It returns the size of
// everything at the history's location.
func (r *run) writeFiles(ctx context.Context) (size int64, err error) {
	return r.createHub(ctx, history.Devices, r.fleet.rows(ctx))
}

// createHub is writeFiles for any source and rows.
func (r *run) createHub(ctx context.Context, source string, rows iter.Seq[*history.Row]) (size int64, err error) {
	n, err := r.startWith(ctx, "--history.location", "off")
	if err != nil {
		return 0, err
	}
	n.Close()
	return r.importRows(ctx, source, rows)
}

// importRows is createHub for a hub that exists and is stopped.
func (r *run) importRows(ctx context.Context, source string, rows iter.Seq[*history.Row]) (size int64, err error) {
	hubID, err := os.ReadFile(filepath.Join(r.dir, "data", datadir.HubIDFile))
	if err != nil {
		return 0, err
	}
	folder := destination.NewFolder(destination.FolderOptions{Root: r.location})
	defer folder.Close()
	o := recorder.Options{Store: manifest.NewStore(folder, strings.TrimSpace(string(hubID))), MaxBytes: maxBytes}
	if err := cmp.Or(recorder.Import(ctx, o, source, rows), ctx.Err()); err != nil {
		return 0, err
	}
	files, err := folder.List(ctx, "")
	for _, f := range files {
		size += f.Size
	}
	return size, err
}
