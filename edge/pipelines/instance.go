package pipelines

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/windows/remark"
)

// instance is one run of a module: the publishers of its outputs, and a watch on its pipeline.
type instance struct {
	d                   *Driver
	module, fingerprint string
	warning             string
	end                 context.CancelCauseFunc
	ended               chan struct{}
	exit                driver.Exit // set before ended is closed

	mu    sync.Mutex // guards lines
	lines []driver.Line
}

const (
	maxLines = 200
	// stuckAfter is how many checks in a row must find a reason why a pipeline cannot run.
	stuckAfter = 5
)

var errStopped = errors.New("stopped")

// launch starts an instance. previous is the module's last instance, or nil.
func (d *Driver) launch(spec driver.Spec, outputs []string, previous *instance) *instance {
	ctx, end := context.WithCancelCause(context.Background())
	i := &instance{d: d, module: spec.Module.Name, fingerprint: spec.Fingerprint, end: end, ended: make(chan struct{})}
	if previous != nil && previous.fingerprint == i.fingerprint {
		i.lines = previous.snapshot()
	}
	i.note("running as the gateway's pipeline " + pipelineName(i.module))
	var workers sync.WaitGroup
	for _, topic := range outputs {
		_, output, _ := outputOf(d.o.Hub, topic)
		p := &publisher{instance: i, topic: topic, output: output, sender: registry.Telemetry{
			DeviceID: d.o.DeviceID, ModuleID: i.module, GenerationID: spec.GenerationID, Auth: "module;sas",
		}}
		workers.Go(func() { p.run(ctx) })
	}
	go func() {
		end(i.watch(ctx))
		workers.Wait()
		cause := context.Cause(ctx)
		if i.note(cause.Error()); !errors.Is(cause, errStopped) {
			i.exit = driver.Exit{Code: 1, Description: cause.Error()}
		}
		close(i.ended)
	}()
	return i
}

// watch returns why the pipeline does not run, or nil when ctx ends.
func (i *instance) watch(ctx context.Context) error {
	stuck := 0
	for pause.For(ctx, i.d.o.CheckEvery) {
		status, err := i.d.o.Runner.Pipelines(ctx, pipelineName(i.module))
		switch {
		case err != nil:
		case len(status) == 0:
			return errors.New("the module's pipeline was deleted")
		case status[0].State == "suspended":
			return fmt.Errorf("the pipeline is suspended: %s", status[0].Cause)
		case status[0].Cause == "":
			stuck = 0
		default:
			if stuck++; stuck == stuckAfter {
				return fmt.Errorf("the pipeline cannot run: %s", status[0].Cause)
			}
		}
	}
	return nil
}

// Warning implements driver.Warner.
func (i *instance) Warning() string { return i.warning }

// Wait implements driver.Instance.
func (i *instance) Wait(ctx context.Context) (driver.Exit, error) {
	select {
	case <-i.ended:
		return i.exit, nil
	case <-ctx.Done():
		return driver.Exit{}, ctx.Err()
	}
}

// Stop implements driver.Instance. It needs no grace period, because a publisher can end at any time.
func (i *instance) Stop(ctx context.Context, _ time.Duration) error {
	i.end(errStopped)
	_, err := i.Wait(ctx)
	return err
}

// Logs implements driver.Instance. The last lines are the pipeline's current warnings and counts.
func (i *instance) Logs(ctx context.Context, _ driver.LogOptions, yield func(driver.Line) bool) error {
	lines := i.snapshot()
	status, err := i.d.o.Runner.Pipelines(ctx, pipelineName(i.module))
	for _, s := range status {
		for _, text := range s.Remarks() {
			lines = append(lines, driver.Line{Time: time.Now(), Text: remark.Labeled(text)})
		}
		var in, out, dead int64
		for _, p := range s.Partitions {
			if out, dead = out+p.Figures.Out, dead+p.Figures.DeadLetters; !p.Merges {
				in += p.Figures.In
			}
		}
		lines = append(lines, driver.Line{Time: time.Now(), Text: fmt.Sprintf("the pipeline is %s; records read: %d, rows written: %d, dead letters: %d", s.State, in, out, dead)})
	}
	for _, line := range lines {
		if !yield(line) {
			break
		}
	}
	return err
}

// note adds a line to the module's log, unless the line repeats the previous one.
func (i *instance) note(text string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if n := len(i.lines); n == 0 || i.lines[n-1].Text != text {
		i.lines = append(i.lines[max(0, n+1-maxLines):], driver.Line{Time: time.Now(), Text: text})
	}
}

func (i *instance) snapshot() []driver.Line {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.lines)
}
