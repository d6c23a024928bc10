package past

import (
	"context"
	"errors"
	"fmt"
	"io"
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
	Peer              bool   // also measure DuckDB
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
	if o.Peer {
		if err := checkDuckDB(ctx, o.Python); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp(o.Dir, "gemello-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := &run{Options: o, out: out, dir: dir, location: filepath.Join(dir, "history"), fleet: newFleet(&o, time.Now())}
	cpu := bench.OwnCPU()
	size, err := r.writeFiles(ctx)
	if err != nil {
		return fmt.Errorf("cannot write the history files: %w", err)
	}
	f := r.fleet
	bench.Report(out, r.name("files"), f.readings(), float64(f.bodyBytes)/float64(f.readings()), "body-B/reading", float64(size)/float64(f.readings()), "file-B/reading",
		(bench.OwnCPU()-cpu).Seconds()*1e6/float64(f.readings()), "write-cpu-µs/reading")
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
		fmt.Fprintf(out, "\tdevice_vs_duckdb=%.2f\tquery_cpu_vs_duckdb=%.2f", medianRatio(own.device, peer.device), medianRatio(own.queryCPU, peer.queryCPU))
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

func (r *run) name(what string) string {
	return fmt.Sprintf("History/readings=%d/%s", r.fleet.readings(), what)
}

// timings have one value in seconds for each round.
type timings struct{ device, scan, queryCPU []float64 }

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
		if duck, err = startDuckDB(ctx, r.Python, filepath.Join(r.location, finishedDays)); err != nil {
			return own, peer, err
		}
		defer duck.stop()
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
	rows, query, err := e.hottest(ctx)
	if err == nil {
		err = f.checkHottest(rows)
	}
	if err != nil {
		return err
	}
	first, device := times[0], bench.Median(times)
	t.device, t.scan, t.queryCPU = append(t.device, device), append(t.scan, scan.wall.Seconds()), append(t.queryCPU, query.cpu.Seconds())
	bench.Report(r.out, r.name("engine="+name), 1, 1000*device, "device-ms", 1000*first, "first-device-ms",
		scan.wall.Seconds(), "scan-s", query.wall.Seconds(), "query-s", query.cpu.Seconds(), "query-cpu-s")
	return nil
}

// peakMemory returns the peak memory in MiB of a new node that runs the query over the last days.
func (r *run) peakMemory(ctx context.Context, days int) (float64, error) {
	n, err := r.startNode(ctx)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	idle := float64(n.PeakMemory()) / (1 << 20)
	if _, _, err := (node{n, r.fleet.start.AddDate(0, 0, r.Days-days)}).hottest(ctx); err != nil {
		return 0, err
	}
	peak := float64(n.PeakMemory()) / (1 << 20)
	bench.Report(r.out, r.name(fmt.Sprintf("memory/days=%d", days)), 1, idle, "idle-MiB", peak, "peak-MiB")
	return peak, nil
}
