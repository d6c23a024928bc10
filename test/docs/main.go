package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// pages run unless the command line names others. The slowest pages come first, so that the
// other pages run beside them.
var pages = []string{
	"test/kafka/features.md",
	"docs/guides/alarms.md",
	"docs/guides/use-the-results.md",
	"docs/guides/provisioning.md",
	"README.md",
	"docs/tutorial.md",
	"examples/README.md",
	"docs/guides/connect-a-device.md",
	"docs/guides/several-hubs.md",
	"docs/guides/edge.md",
	"docs/guides/history.md",
	"docs/guides/sql-tools.md",
	"docs/guides/build-a-dashboard.md",
	"docs/guides/write-a-query.md",
	"docs/guides/actors.md",
	"docs/guides/device-types.md",
	"docs/guides/test-a-query.md",
	"docs/guides/test-an-alarm-rule.md",
	"docs/guides/read-results.md",
	"docs/guides/company-kafka.md",
	"docs/guides/corrected-tables.md",
	"docs/guides/bridge-a-broker.md",
	"docs/guides/off-the-shelf-devices.md",
	"docs/guides/sensors.md",
	"docs/guides/move-from-mosquitto.md",
	"docs/guides/updates.md",
	"docs/operate/device-groups.md",
	"docs/guides/certificates.md",
	"docs/guides/meters.md",
	"test/docs/mixed-fleet.md",
	"test/docs/history-columns.md",
}

// isolation runs its arguments as an ordinary user, in a network that has only a loopback.
var isolation = []string{
	"unshare", "--map-user=65534", "--map-group=65534", "--keep-caps", "--net",
	"sh", "-c", `ip link set lo up && exec setpriv --inh-caps=-all --ambient-caps=-all "$@"`, "sh",
}

// ports are the ports that the pages use.
var ports = []string{"1883", "1884", "5432", "5433", "5671", "7080", "7946", "7948", "8099", "8443", "8883", "9092", "19092", "19093", "19094"}

func main() {
	binary := flag.String("gemello", "bin/gemello", "the binary to test")
	flag.Parse()
	paths := flag.Args()
	if len(paths) == 0 {
		paths = pages
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := runPages(ctx, os.Stdout, *binary, paths)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runPages runs pages of the repository in the current directory, and reports each result to out.
func runPages(ctx context.Context, out io.Writer, binary string, paths []string) (err error) {
	var loaded []page
	for _, path := range paths {
		p, err := loadPage(os.DirFS("."), path)
		if err != nil {
			return err
		}
		loaded = append(loaded, p)
	}

	wrapper, parallel := isolation, 3
	if exec.CommandContext(ctx, isolation[0], slices.Concat(isolation[1:], []string{"true"})...).Run() != nil {
		wrapper, parallel = nil, 1
		if err := checkPorts(); err != nil {
			return err
		}
	}

	top, err := os.MkdirTemp("", "docs")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(top)) }()
	w := workspace{top}
	started := time.Now()
	if err := w.prepare(ctx, binary, loaded); err != nil {
		return err
	}
	fmt.Fprintf(out, "ok    installed what the pages need (%.0f s)\n", time.Since(started).Seconds())

	var (
		running sync.WaitGroup
		slots   = make(chan struct{}, parallel)
		mu      sync.Mutex // guards out and failed
		failed  []string
	)
	for _, p := range loaded {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			started := time.Now()
			err := w.run(ctx, wrapper, p)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, p.path)
				fmt.Fprintf(out, "FAIL  %v\n", err)
				return
			}
			fmt.Fprintf(out, "ok    %s (%.0f s)\n", p.path, time.Since(started).Seconds())
		})
	}
	running.Wait()
	if len(failed) > 0 {
		return fmt.Errorf("these pages don't work as printed: %s", strings.Join(failed, ", "))
	}
	return nil
}

// checkPorts keeps the pages from talking to a hub or broker that somebody else started.
func checkPorts() error {
	for _, port := range ports {
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", port))
		if err != nil {
			return fmt.Errorf("the pages need port %s, and this system offers no private network (unshare --net): %w", port, err)
		}
		if err := l.Close(); err != nil {
			return err
		}
	}
	return nil
}
