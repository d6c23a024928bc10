package past

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/bench"
)

// StartWithReadings starts a node in dir whose history has the generated readings, for another workload.
// It does not register the devices. It returns the node, and a time before the first reading. The
// options must be valid.
func StartWithReadings(ctx context.Context, o Options, dir string) (*bench.Node, time.Time, error) {
	r := &run{Options: o, dir: dir, location: filepath.Join(dir, "history"), fleet: newFleet(&o, time.Now())}
	if _, err := r.writeFiles(ctx); err != nil {
		return nil, time.Time{}, fmt.Errorf("cannot write the history files: %w", err)
	}
	n, err := r.startNode(ctx)
	return n, r.fleet.start, err
}
