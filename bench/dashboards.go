package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pause"
)

// DashboardsOptions describe a run of [Dashboards].
type DashboardsOptions struct {
	Binary, Dir, Host string // see StartNode
	ServeArgs         []string
	// Fleet creates the dashboard, and then sends messages to the node until ctx ends.
	Fleet     func(ctx context.Context, node *datadir.RunInfo) error
	Dashboard string
	Copies    int
	// Fill is how long the fleet sends before the first round. Duration is that of one measurement.
	Fill, Duration time.Duration
	Rounds         int
}

// Dashboards measures the CPU time of a node with no, one and many open copies of a dashboard, in turns.
// Like a page of the console, each copy follows the status stream and asks for the panels and the alarms.
func Dashboards(ctx context.Context, o DashboardsOptions, out io.Writer) error {
	if o.Copies < 2 || o.Rounds < 1 || o.Duration < time.Second {
		return errors.New("the benchmark needs at least two copies, one round and a duration of one second")
	}
	node, err := StartNode(ctx, o.Binary, o.Dir, o.Host, o.ServeArgs...)
	if err != nil {
		return err
	}
	defer node.Close()
	ctx, stop := context.WithCancelCause(ctx)
	var fleet errgroup.Group
	fleet.Go(func() error { stop(o.Fleet(ctx, node.Info)); return nil })
	defer func() { stop(nil); _ = fleet.Wait() }()
	pause.For(ctx, o.Fill)
	for range o.Rounds {
		var idle float64
		for _, copies := range []int{0, 1, o.Copies} {
			cpu, requests, err := o.measure(ctx, node, copies)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if copies == 0 {
				idle = cpu
			}
			if err == nil {
				_, err = fmt.Fprintf(out, "BenchmarkDashboards/copies=%d 1 %.1f cpu-ms/s %.1f above-idle-cpu-ms/s %.1f requests/s\n", copies, cpu, cpu-idle, requests)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// dashboardOpening is how long the pages are open before a measurement begins.
const dashboardOpening = 3 * time.Second

// measure returns the node's CPU milliseconds and the requests per second, while some copies are open.
func (o *DashboardsOptions) measure(ctx context.Context, node *Node, copies int) (cpu, requests float64, err error) {
	ctx, closeAll := context.WithCancel(ctx)
	defer closeAll()
	pages, ctx := errgroup.WithContext(ctx)
	var count atomic.Int64
	for range copies {
		pages.Go(func() error { return viewStatus(ctx, node) })
		pages.Go(func() error { return viewDashboard(ctx, node, o.Dashboard, &count) })
		pages.Go(func() error { return viewAlarms(ctx, node, &count) })
		// People open their pages at different times. Requests that came together would cost the node less.
		pause.For(ctx, alarmPace/time.Duration(copies))
	}
	pause.For(ctx, dashboardOpening)
	before, began := node.CPU(), time.Now()
	count.Store(0)
	pause.For(ctx, o.Duration)
	seconds := time.Since(began).Seconds()
	cpu, requests = (node.CPU()-before).Seconds()*1000/seconds, float64(count.Load())/seconds
	closeAll()
	if err := pages.Wait(); !errors.Is(err, context.Canceled) && err != nil {
		return 0, 0, err
	}
	return cpu, requests, nil
}

// viewStatus reads the stream that the console's frame follows, until ctx ends or the stream fails.
func viewStatus(ctx context.Context, node *Node) error {
	header := http.Header{"Accept": {"text/event-stream"}}
	resp, err := node.Admin.Request(ctx, http.MethodPost, "/live", nil, header, []byte(`{"follow":{"hub":{"status":true}}}`))
	if err != nil {
		return fmt.Errorf("cannot open the status stream: %w", err)
	}
	defer resp.Body.Close()
	if _, err = io.Copy(io.Discard, resp.Body); ctx.Err() != nil {
		return nil //nolint:nilerr // the measurement has closed the stream
	}
	return fmt.Errorf("the status stream has ended early: %w", cmp.Or(err, io.EOF))
}

// alarmPace is ALARM_PACE of the console.
const alarmPace = 3 * time.Second

// viewAlarms makes the requests of the console's frame and of a panel of alarms, until ctx ends. Like
// that panel, it asks for the list only while an alarm may be active.
func viewAlarms(ctx context.Context, node *Node, requests *atomic.Int64) error {
	for {
		var summary struct {
			Active  int
			Problem string
		}
		if err := node.Call(ctx, http.MethodGet, "/alarms/summary", nil, &summary); err != nil {
			return err
		}
		requests.Add(1)
		if summary.Active > 0 || summary.Problem != "" {
			if err := node.Call(ctx, http.MethodGet, "/alarms?limit=3", nil, nil); err != nil {
				return err
			}
			requests.Add(1)
		}
		if !pause.For(ctx, alarmPace) {
			return nil
		}
	}
}

// viewDashboard keeps a dashboard current until ctx ends or a panel fails.
func viewDashboard(ctx context.Context, node *Node, name string, requests *atomic.Int64) error {
	known := []string{}
	for {
		var data struct {
			RefreshMs         int64
			Variables, Panels []struct {
				ID, Version string
				Result      struct{ Error *struct{ Message string } }
			}
		}
		body, err := json.Marshal(map[string]any{"known": known})
		if err == nil {
			err = node.Call(ctx, http.MethodPost, "/dashboards/"+name+"/data", body, &data)
		}
		if err != nil {
			return err
		}
		requests.Add(1)
		known = known[:0]
		for _, p := range append(data.Variables, data.Panels...) {
			if p.Result.Error != nil {
				return fmt.Errorf("the panel %q has failed: %s", p.ID, p.Result.Error.Message)
			}
			known = append(known, p.Version)
		}
		if !pause.For(ctx, time.Duration(data.RefreshMs)*time.Millisecond) {
			return nil
		}
	}
}
