package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/pause"
)

// benchNode is a node of a workload, with a data directory of its own that goes with it.
type benchNode struct {
	dir     string
	process *child
	info    *hub.RunInfo
	admin   *adminClient
	tls     *tls.Config
	host    string
}

const (
	benchStart = 30 * time.Second
	benchStop  = 20 * time.Second
	benchRest  = 5 * time.Minute
)

// benchPlace says which binary a workload starts, and where.
type benchPlace struct {
	binary, dir, host string
	serveArgs         []string
}

func startBenchNode(ctx context.Context, o *benchPlace) (n *benchNode, err error) {
	n = &benchNode{host: o.host}
	if n.dir, err = os.MkdirTemp(o.dir, "gemello-bench-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.stop())
		}
	}()
	data, free := filepath.Join(n.dir, "data"), net.JoinHostPort(o.host, "0")
	n.process, err = startChild(o.binary, filepath.Join(n.dir, "serve.log"), append([]string{
		"serve", "--data", data, "--hostnames", o.host, "--listeners.mqtts", free, "--listeners.amqps", free,
		"--listeners.https", "", "--listeners.admin", free, "--log.listen", free, "--logging.level", "warn",
	}, o.serveArgs...)...)
	if err != nil {
		return nil, err
	}
	starting, cancel := context.WithTimeout(ctx, benchStart)
	defer cancel()
	if n.info = awaitChild(starting, n.process, data); n.info == nil {
		return nil, fmt.Errorf("gemello serve is not ready: %w", errors.Join(ctx.Err(), n.process.complaint()))
	}
	if n.admin, err = (&adminFlags{data: data}).client(); err != nil {
		return nil, err
	}
	n.tls, err = clientTLS(n.info.CA)
	return n, err
}

// stop lets the node end in order, so that it writes its profile.
func (n *benchNode) stop() error {
	if n.admin != nil {
		n.admin.Close()
	}
	if n.process != nil {
		_ = n.process.cmd.Process.Signal(syscall.SIGTERM) // it may have ended by itself
		select {
		case <-n.process.ended:
		case <-time.After(benchStop):
			n.process.kill()
		}
	}
	return os.RemoveAll(n.dir)
}

// loadDevice is who a connection signs in as.
type loadDevice struct{ id, host, token string }

// createDevices makes devices with keys.
func (n *benchNode) createDevices(ctx context.Context, count int) ([]loadDevice, error) {
	devices := make([]loadDevice, count)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(32)
	for i := range devices {
		g.Go(func() error {
			id := fmt.Sprintf("bench-%05d", i)
			var d struct {
				Authentication struct {
					SymmetricKey struct{ PrimaryKey string }
				}
			}
			if err := n.admin.Call(ctx, http.MethodPut, devicePath(id), nil, createOnly(), map[string]string{"deviceId": id}, &d); err != nil {
				return fmt.Errorf("create device %s: %w", id, err)
			}
			key, err := credential.ParseKey(d.Authentication.SymmetricKey.PrimaryKey)
			if err != nil {
				return fmt.Errorf("create device %s: %w", id, err)
			}
			devices[i] = loadDevice{id, n.host, credential.Sign(n.host+"/devices/"+id, time.Now().Add(24*time.Hour), key, "")}
			return nil
		})
	}
	return devices, g.Wait()
}

// rest waits until the cores have done all that was asked of the node, so that what one round
// has left is not measured with the next.
func (n *benchNode) rest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, benchRest)
	defer cancel()
	for quiet := 0; quiet < 4; { // lags are as of the last look at the log
		var status struct{ Cores []struct{ Lag int64 } }
		if err := n.admin.Call(ctx, http.MethodGet, "/status", nil, nil, nil, &status); err != nil {
			return fmt.Errorf("wait for the cores: %w", err)
		}
		quiet++
		if slices.ContainsFunc(status.Cores, func(c struct{ Lag int64 }) bool { return c.Lag > 0 }) {
			quiet = 0
		}
		if !pause.For(ctx, 250*time.Millisecond) {
			return fmt.Errorf("cores that have not caught up: %w", ctx.Err())
		}
	}
	return nil
}

// footprint is the size of a node in bytes, and the processor time that it has used.
type footprint struct {
	rss, heap, stack float64
	cpu              time.Duration
}

// footprint waits until the node has come to rest and reads its figures.
func (n *benchNode) footprint(ctx context.Context, settle time.Duration) (f footprint, err error) {
	select {
	case <-ctx.Done():
		return f, ctx.Err()
	case <-n.process.ended:
		return f, fmt.Errorf("gemello serve ended: %w", n.process.complaint())
	case <-time.After(settle):
	}
	resp, err := n.admin.Probe(ctx, "/metrics")
	if err != nil {
		return f, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return f, client.ReadError(resp)
	}
	seconds := 0.0
	into := map[string]*float64{
		"process_resident_memory_bytes": &f.rss, "go_memstats_heap_inuse_bytes": &f.heap, "go_memstats_stack_inuse_bytes": &f.stack,
		"process_cpu_seconds_total": &seconds,
	}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		name, value, _ := strings.Cut(lines.Text(), " ")
		if to := into[name]; to != nil {
			if *to, err = strconv.ParseFloat(value, 64); err != nil {
				return f, fmt.Errorf("metric %s: %w", name, err)
			}
		}
	}
	f.cpu = time.Duration(seconds * float64(time.Second))
	return f, lines.Err()
}
