package past

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/bench"
)

// Options describe a run. The names of the fields are those of the command's flags.
type Options struct {
	Binary, Dir, Host string // see bench.StartNode
	ServeArgs         []string
	Readings          int // of all devices together
	Devices, Days     int
	Rounds            int
	Repair            bool   // measure repairs instead of queries
	Peer              bool   // also measure DuckDB
	Data              string // for RunYears: a directory that keeps the rows for later runs
	Python            string // the interpreter that has the module duckdb
}

// Validate returns an error that names the flag if the options cannot be run.
func (o *Options) Validate() error {
	switch {
	case o.Devices < 1 || o.Devices > 10_000_000:
		return errors.New("--devices must be 1 to 10000000")
	case o.Days < 1 || o.Days > 3650:
		return errors.New("--days must be 1 to 3650")
	case o.Readings/o.Devices < o.Days || o.Readings/o.Devices/o.Days > dayMillis/1000:
		return errors.New("--readings must give each device at least one reading per day, and at most one per second")
	case o.Rounds < 1:
		return errors.New("--rounds must be at least 1")
	}
	return nil
}

// devicesPerRound is how many devices' messages are fetched in a round. Their median time counts.
const devicesPerRound = 21

// Run prints a Go benchmark line for every measurement, and a line with the ratios. The options must
// be valid.
func Run(ctx context.Context, o Options, out io.Writer) error {
	o.Peer = o.Peer && !o.Repair
	r, err := newRun(ctx, o, out)
	if err != nil {
		return err
	}
	defer r.close()

	cpu := bench.OwnCPU()
	size, err := r.writeFiles(ctx)
	if err != nil {
		return fmt.Errorf("cannot write the history files: %w", err)
	}
	f := r.fleet
	bench.Report(out, r.name("files"), f.readings(), float64(f.bodyBytes)/float64(f.readings()), "body-B/reading", float64(size)/float64(f.readings()), "file-B/reading",
		(bench.OwnCPU()-cpu).Seconds()*1e6/float64(f.readings()), "write-cpu-µs/reading")
	if o.Repair {
		return r.compareRepairs(ctx)
	}
	own, peer, err := r.compare(ctx)
	if err != nil {
		return err
	}
	oneDay, err := r.peakMemory(ctx, 1)
	if err != nil {
		return err
	}
	allDays, err := r.peakMemory(ctx, o.Days)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "REPORT\treadings=%d\trounds=%d\tfiles_vs_bodies=%.3f\tdevice_vs_scan=%.4f\tmemory_all_days_vs_one=%.2f",
		f.readings(), o.Rounds, float64(size)/float64(f.bodyBytes), medianRatio(own.device, own.scan), allDays/oneDay)
	if o.Peer {
		fmt.Fprintf(out, "\tdevice_vs_duckdb=%.2f", medianRatio(own.device, peer.device))
		product := 1.0
		for i, p := range panels {
			ratio := medianRatio(own.panelCPU[i], peer.panelCPU[i])
			fmt.Fprintf(out, "\t%s_cpu_vs_duckdb=%.2f", p.name, ratio)
			product *= ratio
		}
		fmt.Fprintf(out, "\tquery_cpu_vs_duckdb=%.2f", math.Pow(product, 1/float64(len(panels))))
		fmt.Fprintf(out, "\tordinary_cpu_vs_duckdb=%.2f\tordinary_worst_vs_duckdb=%.2f", bench.Median(own.ordinaryMean), bench.Median(own.ordinaryWorst))
	}
	fmt.Fprintln(out)
	return nil
}

// run is a benchmark in progress.
type run struct {
	Options
	out           io.Writer
	dir, location string
	fleet         *fleet
}

// newRun creates the directory of a run. The caller must call close.
func newRun(ctx context.Context, o Options, out io.Writer) (_ *run, err error) {
	if o.Peer {
		if err := checkDuckDB(ctx, o.Python); err != nil {
			return nil, err
		}
	}

	dir := o.Data
	if dir == "" {
		dir, err = os.MkdirTemp(o.Dir, "gemello-bench-")
	} else {
		dir, err = filepath.Abs(dir)
	}
	if err != nil {
		return nil, err
	}

	return &run{Options: o, out: out, dir: dir, location: filepath.Join(dir, "history"), fleet: newFleet(&o, time.Now())}, nil
}

func (r *run) close() {
	if r.Data == "" {
		os.RemoveAll(r.dir)
	}
}

func (r *run) name(what string) string {
	return fmt.Sprintf("History/readings=%d/%s", r.fleet.readings(), what)
}

// timings have one value in seconds for each round.
type timings struct {
	device, scan []float64
	panelCPU     [len(panels)][]float64
	// These are ratios of the node's CPU time to DuckDB's.
	ordinaryMean, ordinaryWorst []float64
}

func medianRatio(a, b []float64) float64 {
	ratios := make([]float64, len(a))
	for i := range a {
		ratios[i] = a[i] / b[i]
	}
	return bench.Median(ratios)
}

// compare measures the node and DuckDB in turn.
func (r *run) compare(ctx context.Context) (own, peer timings, err error) {
	n, err := r.startNode(ctx)
	if err != nil {
		return own, peer, err
	}
	defer n.Close()
	var duck *duckDB
	if r.Peer {
		if duck, err = startDuckDB(ctx, r.Python); err != nil {
			return own, peer, err
		}
		defer duck.stop()

		if err := duck.copyReadings(filepath.Join(r.location, finishedDays), filepath.Join(r.dir, "typed.parquet")); err != nil {
			return own, peer, err
		}
	}
	for round := range r.Rounds {
		if err := r.measure(ctx, "gemello", node{n, r.fleet.start}, round, &own); err != nil {
			return own, peer, errors.Join(n.Failure(), fmt.Errorf("gemello: %w", err))
		}
		if duck != nil {
			if err := r.measure(ctx, "duckdb", duck, round, &peer); err != nil {
				return own, peer, fmt.Errorf("DuckDB: %w", err)
			}
		}
		if err := r.compareOrdinary(ctx, node{Node: n}, duck, &own); err != nil {
			return own, peer, errors.Join(n.Failure(), err)
		}
	}
	return own, peer, nil
}

// measure makes one round with one engine. Each round asks for other devices.
func (r *run) measure(ctx context.Context, name string, e engine, round int, t *timings) error {
	f := r.fleet
	var times []float64
	for i := range devicesPerRound {
		device := DeviceID((i*f.devices/devicesPerRound + round*97) % f.devices)
		n, c, err := e.messages(ctx, device)
		if err != nil {
			return err
		} else if n != f.each {
			return fmt.Errorf("device %s has %d messages instead of %d", device, n, f.each)
		}
		times = append(times, c.wall.Seconds())
	}
	n, scan, err := e.scan(ctx)
	if err != nil {
		return err
	} else if n != f.readings() {
		return fmt.Errorf("the scan counted %d readings instead of %d", n, f.readings())
	}
	first, device := times[0], bench.Median(times)
	t.device, t.scan = append(t.device, device), append(t.scan, scan.wall.Seconds())
	results := []any{1000 * device, "device-ms", 1000 * first, "first-device-ms", scan.wall.Seconds(), "scan-s"}
	for i := range panels {
		c, err := r.measurePanel(ctx, e, &panels[i])
		if err != nil {
			return fmt.Errorf("%s: %w", panels[i].name, err)
		}
		t.panelCPU[i] = append(t.panelCPU[i], c.cpu.Seconds())
		results = append(results, c.wall.Seconds(), panels[i].name+"-s", c.cpu.Seconds(), panels[i].name+"-cpu-s")
	}
	bench.Report(r.out, r.name("engine="+name), 1, results...)
	return nil
}

// panelRuns is how often a round runs each panel. The system counts a node's CPU time in steps of 10 ms.
const panelRuns = 5

// measurePanel returns the mean cost of a panel's query.
func (r *run) measurePanel(ctx context.Context, e engine, p *panel) (mean cost, err error) {
	for range panelRuns {
		rows, c, err := e.panel(ctx, p)
		if err == nil {
			err = p.check(r.fleet, rows)
		}
		if err != nil {
			return mean, err
		}
		mean = cost{mean.wall + c.wall/panelRuns, mean.cpu + c.cpu/panelRuns}
	}
	return mean, nil
}

// peakMemory returns the peak memory in MiB of a new node that finds the hottest devices of the last days.
func (r *run) peakMemory(ctx context.Context, days int) (float64, error) {
	n, err := r.startNode(ctx)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	idle := float64(n.PeakMemory()) / (1 << 20)
	if _, _, err := (node{n, r.fleet.start.AddDate(0, 0, r.Days-days)}).panel(ctx, &panels[0]); err != nil {
		return 0, err
	}
	peak := float64(n.PeakMemory()) / (1 << 20)
	bench.Report(r.out, r.name(fmt.Sprintf("memory/days=%d", days)), 1, idle, "idle-MiB", peak, "peak-MiB")
	return peak, nil
}
