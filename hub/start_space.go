package hub

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/hub/monitor"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/disk"
)

// A node that starts on a full disk handles its writes in one of two ways:
//
//   - Writes that the node can run without are postponed (startWrites). The node must run if it can,
//     because retention, an admin's commands and a gateway's forwarding are what frees the space.
//   - Any other write fails the start, and Serve starts the node again when there is space. This
//     covers every part of the node, so no part needs its own waiting loop.

// Serve runs a node until ctx ends or the node has drained. If a full disk keeps the node from
// starting, Serve waits for free space. If the log is set back, Serve starts the node again.
func Serve(ctx context.Context, o Options) error {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.marks = new(setback.Memory)
	started, ready := false, o.Ready // serveOnce waits for the goroutine that sets started
	o.Ready = func(info *datadir.RunInfo) {
		if ready != nil {
			ready(info)
		}
		started, ready, o.ports = true, nil, info.Ports
	}
	// The pause grows, because a quota or a lack of inodes does not show in the free space.
	retry := pause.Backoff{First: diskLook, Max: 10 * diskLook}
	for {
		err := serveOnce(ctx, o)
		if errors.Is(err, setback.ErrRestart) && ctx.Err() == nil {
			o.Logger.Error(setback.ErrRestart.Error())
			started = false
			continue
		}
		if started || !blamesFullDisk(err) {
			return err
		}
		if err := awaitSpace(ctx, &o, err, retry.Next()); err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// awaitSpace reports why the node has not started, and looks at the disk at an interval until there
// is free space or ctx ends. The metrics listener answers meanwhile, so that liveness probes pass.
func awaitSpace(ctx context.Context, o *Options, cause error, interval time.Duration) error {
	const waiting = "the disk is full; the node is waiting for free space, and will then start"
	o.Logger.Error(waiting, "data", o.Config.Data, "err", cause.Error())
	endpoint := monitor.NewEndpoint(monitor.Identity{Version: o.Version, Hub: o.Config.Hub, Node: o.Config.Node.Name})
	endpoint.SetNotRunning(waiting, "free some space on the node's disk; no restart is needed")
	binder := listen.NewBinder(o.FreePorts)
	binder.Listen = sockets.OrMachine(o.Network).Listen
	_, stop, err := binder.ServeMetrics(o.Config, endpoint)
	if err != nil {
		return err
	}
	defer stop()
	d := &nodeDisk{dir: o.Config.Data}
	if o.FreeFile != "" {
		d.quota = disk.Steered(o.FreeFile)
	}
	for pause.For(ctx, interval) {
		if free, known := d.free(); !known || free >= storeRoom {
			break
		}
	}
	return nil
}

// checkSpaceForLog is called before the embedded log is opened, which can block on a full disk
// without a message. It returns an error if there is no space to create a log.
func checkSpaceForLog(d *nodeDisk, dir string, logger *slog.Logger) error {
	trouble := d.Trouble()
	if !errors.Is(trouble, disk.ErrFull) {
		return nil
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return trouble
	}
	logger.Warn("the disk is full, so opening the log may have to wait for free space", "dir", dir)
	return nil
}

// startWrites applies the node's configuration to the hub: at once if the log accepts writes, and
// otherwise in the same order when the embedded log has space again. The start calls do, and then
// hands the value to the goroutine that calls finish. The zero value postpones nothing.
type startWrites struct {
	disk      *nodeDisk
	logger    *slog.Logger
	postponed []func(context.Context) error
}

func (w *startWrites) logIsFull() bool {
	return w.disk != nil && w.disk.log != nil && errors.Is(w.disk.log.Trouble(), disk.ErrFull)
}

// do runs or postpones a write. The write must be safe to repeat.
func (w *startWrites) do(ctx context.Context, write func(context.Context) error) error {
	if len(w.postponed) == 0 {
		if !w.logIsFull() {
			return write(ctx)
		}
		w.logger.Warn("the disk is full; the node starts with the hub's stored settings, and waits for free space to apply its configuration")
	}
	w.postponed = append(w.postponed, write)
	return nil
}

// finish runs the postponed writes, and returns when ctx ends. An invalid configuration ends the
// node with the error that the start would have returned.
func (w *startWrites) finish(ctx context.Context) error {
	for len(w.postponed) > 0 && pause.For(ctx, diskLook) {
		if w.disk.Trouble() != nil {
			continue
		}
		switch err := w.runPostponed(ctx); {
		case err == nil:
			w.logger.Info("the disk has free space, and the node has applied its configuration")
		case ctx.Err() != nil:
		case errors.As(err, new(*config.UsageError)) && !blamesFullDisk(err) && !w.logIsFull():
			return err
		default:
			w.logger.Warn("cannot apply the configuration yet; the node will try again", "err", err)
		}
	}
	<-ctx.Done()
	return nil
}

func (w *startWrites) runPostponed(ctx context.Context) error {
	for ; len(w.postponed) > 0; w.postponed = w.postponed[1:] {
		if err := w.postponed[0](ctx); err != nil {
			return err
		}
	}
	return nil
}

// blamesFullDisk reports whether a full disk is among the causes of an error.
func blamesFullDisk(err error) bool { return errors.Is(err, disk.ErrFull) || disk.IsFull(err) }

// withFullDisk adds the disk's trouble to the causes of a failure if the disk is full. An error that
// has passed through the Kafka protocol or a partition's status no longer wraps its cause. A usage
// error stays as it is, because free space would not correct the mistake.
func withFullDisk(err, trouble error) error {
	if err == nil || blamesFullDisk(err) || !blamesFullDisk(trouble) || errors.As(err, new(*config.UsageError)) {
		return err
	}
	return fmt.Errorf("%w; %w", err, trouble)
}
