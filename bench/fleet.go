package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// FleetOptions describe a run of a node under many devices and pipelines that is
// killed and started again.
type FleetOptions struct {
	Binary    string
	Dir       string        // empty: the system's temporary directory
	Host      string        // loopback address of the node; empty: 127.0.0.1
	Devices   int           // each with a connection over TLS; 0: 1000
	Rate      float64       // messages a second of all devices; 0: 500
	Pipelines int           // each counts the messages of every device; 0: 10
	Window    time.Duration // of the pipelines; 0: 1 minute
	Duration  time.Duration // for which devices send, over all lives of the node; 0: 2 minutes
	Kills     int           // evenly over the duration
	Memory    int64         // what the system lets the node have; 0: no limit
	ServeArgs []string      // further flags for gemello serve
}

// Fleet prints the largest size of a node and whether every acknowledged message
// is in the log and counted once in each pipeline. That it is not, or that the
// system ended the node, is an error.
func Fleet(ctx context.Context, o FleetOptions, out io.Writer) (err error) {
	orDefault(&o.Host, "127.0.0.1")
	orDefault(&o.Devices, 1000)
	orDefault(&o.Rate, 500)
	orDefault(&o.Pipelines, 10)
	orDefault(&o.Window, time.Minute)
	orDefault(&o.Duration, 2*time.Minute)
	r := &fleetRun{FleetOptions: o, out: out}
	if r.dir, err = os.MkdirTemp(o.Dir, "gemello-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.dir)
	if o.Memory > 0 {
		if r.group, err = newMemoryGroup(o.Memory); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, r.group.remove()) }()
	}
	if err := r.start(ctx); err != nil {
		return err
	}
	defer func() { r.node.Load().stop() }()
	if err := r.prepare(ctx); err != nil {
		return err
	}
	if err := r.load(ctx); err != nil {
		return err
	}
	return r.verdict(ctx)
}

// fleetRun is one run. Its devices look the node up anew whenever they connect.
type fleetRun struct {
	FleetOptions
	dir     string
	out     io.Writer
	group   *memoryGroup // nil: the node has no limit
	node    atomic.Pointer[Node]
	devices []*fleetDevice
	connect chan struct{} // a token for each connection that is being made

	connected atomic.Int64
	resident  atomic.Int64  // largest size seen
	slowest   time.Duration // start
	patience  time.Duration // for the last windows to close
}

// start starts the node, alone in its memory group if there is one.
func (r *fleetRun) start(ctx context.Context) error {
	command := []string{r.Binary}
	if r.group != nil {
		command = r.group.command(r.Binary)
	}
	began := time.Now()
	n, err := startNodeBy(ctx, command, r.dir, r.Host, r.ServeArgs...)
	if err != nil {
		return r.explain(err)
	}
	n.timeout = 5 * time.Minute
	r.node.Store(n)
	r.slowest = max(r.slowest, time.Since(began))
	return nil
}

// explain adds to an error that the system ended the node for its size.
func (r *fleetRun) explain(err error) error {
	if r.group != nil {
		if n := r.group.kills(); n > 0 {
			return fmt.Errorf("the kernel killed the node %d times because it ran out of memory: %w", n, err)
		}
	}
	return err
}

func (r *fleetRun) prepare(ctx context.Context) error {
	node := r.node.Load()
	clients, err := node.createDevices(ctx, "fleet", r.Devices)
	if err != nil {
		return r.explain(err)
	}
	r.connect = make(chan struct{}, 32)
	every := time.Duration(float64(r.Devices) / r.Rate * float64(time.Second))
	for i := range clients {
		r.devices = append(r.devices, &fleetDevice{run: r, client: clients[i], number: i, every: every})
	}
	for i := range r.Pipelines {
		body, err := json.Marshal(map[string]string{"query": fmt.Sprintf(
			"SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS t INTO [%s] FROM devices GROUP BY deviceId, TumblingWindow(second, %d)",
			fleetTopic(i), int(r.Window.Seconds()))})
		if err != nil {
			return err
		}
		if err := node.Call(ctx, http.MethodPut, "/pipelines/"+fleetTopic(i), body, nil); err != nil {
			return r.explain(fmt.Errorf("cannot apply pipeline %d: %w", i, err))
		}
	}
	return r.running(ctx)
}

func fleetTopic(pipeline int) string { return fmt.Sprintf("fleet-%03d", pipeline) }

// running waits until all pipelines run: what comes before is not counted.
func (r *fleetRun) running(ctx context.Context) error {
	for {
		var list struct{ Pipelines []struct{ State string } }
		if err := r.node.Load().Call(ctx, http.MethodGet, "/pipelines", nil, &list); err != nil {
			return r.explain(err)
		}
		n := 0
		for _, p := range list.Pipelines {
			if p.State == "running" {
				n++
			}
		}
		if n == r.Pipelines {
			return nil
		}
		if err := sleep(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("only %d of %d pipelines are running: %w", n, r.Pipelines, err)
		}
	}
}

// load has the devices send while the node is killed and started again.
func (r *fleetRun) load(ctx context.Context) error {
	sending, stop := context.WithCancel(ctx)
	defer stop()
	var devices sync.WaitGroup
	for _, d := range r.devices {
		devices.Go(func() { d.send(sending) })
	}
	var watch sync.WaitGroup
	watch.Go(func() { r.watch(sending) })
	err := r.lives(ctx)
	stop()
	devices.Wait()
	watch.Wait()
	return err
}

func (r *fleetRun) lives(ctx context.Context) error {
	for life := range r.Kills + 1 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.node.Load().Exited():
			return r.explain(r.node.Load().Failure())
		case <-time.After(r.Duration / time.Duration(r.Kills+1)):
		}
		r.print(life)
		if life == r.Kills {
			return nil
		}
		r.node.Load().Kill()
		if err := r.start(ctx); err != nil {
			return fmt.Errorf("the node did not restart after kill number %d of the crash test: %w", life+1, err)
		}
	}
	return nil
}

func (r *fleetRun) print(life int) {
	var acked int64
	for _, d := range r.devices {
		acked += d.acked.Load()
	}
	fmt.Fprintf(r.out, "# life %d: %d of %d devices connected, %d messages acknowledged, largest size %d MB\n",
		life+1, r.connected.Load(), r.Devices, acked, r.resident.Load()>>20)
}

// watch keeps the largest size up to date.
func (r *fleetRun) watch(ctx context.Context) {
	for sleep(ctx, 50*time.Millisecond) == nil {
		r.resident.Store(max(r.resident.Load(), r.node.Load().resident()))
	}
}
