package past

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
)

// StartWithReadings starts a node in dir whose history has the generated readings, for another workload.
// It returns the node, and a time before the first reading. The options must be valid.
//
// All readings arrive in the second after register has created the devices, because a limited user sees
// nothing that is older than its device.
func StartWithReadings(ctx context.Context, o Options, dir string, register func(context.Context, *bench.Node) error) (*bench.Node, time.Time, error) {
	r := &run{Options: o, dir: dir, location: filepath.Join(dir, "history"), fleet: newFleet(&o, time.Now())}
	n, err := r.startWith(ctx, "--history.location", "off")
	if err != nil {
		return nil, time.Time{}, err
	}
	err = errors.Join(register(ctx, n), n.Failure())
	r.fleet.start, r.fleet.span = time.Now(), time.Second
	n.Close()
	if err != nil {
		return nil, time.Time{}, err
	}
	pause.For(ctx, r.fleet.span)
	if _, err := r.importRows(ctx, history.Devices, r.fleet.rows(ctx)); err != nil {
		return nil, time.Time{}, fmt.Errorf("cannot write the history files: %w", err)
	}
	n, err = r.startNode(ctx)
	return n, r.fleet.start, err
}
