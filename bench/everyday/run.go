package everyday

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench"
)

// The names of the servers in the output.
const (
	gemello   = "gemello"
	baseline  = "baseline"
	mosquitto = "mosquitto"
)

// Run measures each rate on each server. It prints a Go benchmark line for every measurement, and a
// line with the ratios for every rate. The options must be valid.
func Run(ctx context.Context, o Options, out io.Writer) error {
	if runtime.GOOS != "linux" {
		return errors.New("bench everyday runs on Linux only")
	}
	servers := []string{gemello}
	if o.Baseline != "" {
		servers = append(servers, baseline)
	}
	if o.Peer {
		// A missing Mosquitto should fail the run now, and not after the node's ten minutes.
		_, stop, err := bench.StartMosquitto(ctx, o.Dir, o.Host, o.TLS)
		if err != nil {
			return err
		}
		stop()
		servers = append(servers, mosquitto)
	}
	for _, rate := range o.Rates {
		results := map[string][]*result{}
		for round := range o.Rounds {
			for i := range servers {
				server := servers[(round+i)%len(servers)] // each server takes its turn at being first
				if server == mosquitto && rate == 0 {
					continue
				}
				r, err := o.measureServer(ctx, server, rate, round+1)
				if err != nil {
					return fmt.Errorf("%s at %d messages per second: %w", server, rate, err)
				}
				r.print(out, fmt.Sprintf("Everyday/server=%s/tls=%t/devices=%d/rate=%d", server, o.TLS, o.Devices, rate), server != mosquitto)
				results[server] = append(results[server], r)
			}
		}
		printSummary(out, rate, results)
	}
	return nil
}

func (o *Options) measureServer(ctx context.Context, server string, rate, round int) (*result, error) {
	switch {
	case server == mosquitto:
		return o.measureMosquitto(ctx, rate)
	case server == baseline:
		return o.measureNode(ctx, o.Baseline, nil, rate, nil)
	case o.Profile == "":
		return o.measureNode(ctx, o.Binary, o.ServeArgs, rate, nil)
	}
	profile, err := os.Create(fmt.Sprintf("%s.%d-%d", o.Profile, rate, round))
	if err != nil {
		return nil, fmt.Errorf("cannot save the CPU profile: %w", err)
	}
	r, err := o.measureNode(ctx, o.Binary, o.ServeArgs, rate, profile)
	return r, errors.Join(err, profile.Close())
}

func (o *Options) measureMosquitto(ctx context.Context, rate int) (*result, error) {
	broker, stop, err := bench.StartMosquitto(ctx, o.Dir, o.Host, o.TLS)
	if err != nil {
		return nil, err
	}
	defer stop()
	logins := make([]bench.Login, o.Devices)
	for i := range logins {
		logins[i].DeviceID = fmt.Sprintf("d-%05d", i)
	}
	f, err := o.warmUp(ctx, broker, logins, rate)
	if err != nil {
		return nil, err
	}
	defer f.close()
	return o.measure(ctx, broker, f)
}

// measureNode takes a new node through the steps in the package's description. profile may be nil.
func (o *Options) measureNode(ctx context.Context, binary string, args []string, rate int, profile io.Writer) (r *result, err error) {
	node, err := bench.StartNode(ctx, binary, o.Dir, o.Host, args...)
	if err != nil {
		return nil, err
	}
	defer node.Close()
	defer func() { err = errors.Join(node.Failure(), err) }()
	logins, err := node.CreateDevices(ctx, "d", o.Devices)
	if err != nil {
		return nil, err
	}
	if err := startWindow(ctx, node, o.hop()); err != nil {
		return nil, err
	}
	broker := node.Broker(o.TLS)
	f, err := o.warmUp(ctx, broker, logins, rate)
	if err != nil {
		return nil, err
	}
	defer f.close()

	g, measuring := errgroup.WithContext(ctx)
	if profile != nil {
		g.Go(func() error {
			if err := node.CPUProfile(measuring, o.Duration, profile); err != nil {
				return fmt.Errorf("cannot save the CPU profile: %w", err)
			}
			return nil
		})
	}
	g.Go(func() (err error) {
		r, err = o.measure(measuring, broker, f)
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	before := node.CPU()
	if err := node.MergeHistory(ctx); err != nil {
		return nil, err
	}
	r.merging = node.CPU() - before
	if rate > 0 && o.Alarms > 0 {
		if r.alarms, r.alarmLoad, err = timeAlarms(ctx, node, f, o.Alarms); err != nil {
			return nil, err
		}
	}
	return r, verifyWindow(ctx, node, o.hop(), f.acknowledged())
}

// warmUp connects the devices and sends for the warm-up. Unless it fails, the caller closes the fleet.
func (o *Options) warmUp(ctx context.Context, broker *bench.Broker, logins []bench.Login, rate int) (*fleet, error) {
	conns, err := broker.Connect(ctx, logins)
	if err != nil {
		return nil, err
	}
	f, err := newFleet(rate, logins, conns)
	if err != nil {
		return nil, err
	}
	if _, err := f.send(ctx, o.Warm, nil); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// measure sends for the measured time, and returns what the broker has used in that time.
func (o *Options) measure(ctx context.Context, broker *bench.Broker, f *fleet) (*result, error) {
	before, start := broker.Usage(), time.Now()
	load, err := f.send(ctx, o.Duration, nil)
	if err != nil {
		return nil, err
	}
	return &result{load: load, elapsed: time.Since(start), before: before, after: broker.Usage()}, nil
}
