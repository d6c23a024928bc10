package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/client"
)

// footprint is a node's memory in bytes, and the processor time that the node has used.
type footprint struct {
	rss, heap, stack float64
	cpu              time.Duration
}

// footprint waits for the node to settle and then reads its metrics.
func (n *nodeProcess) footprint(ctx context.Context, settle time.Duration) (f footprint, err error) {
	select {
	case <-ctx.Done():
		return f, ctx.Err()
	case <-n.Exited():
		return f, n.Failure()
	case <-time.After(settle):
	}
	text, err := n.scrape(ctx)
	if err != nil {
		return f, err
	}
	var seconds float64
	for name, value := range map[string]*float64{
		"process_resident_memory_bytes": &f.rss, "process_cpu_seconds_total": &seconds,
		"go_memstats_heap_inuse_bytes": &f.heap, "go_memstats_stack_inuse_bytes": &f.stack,
	} {
		if *value, err = sumSamples(text, name); err != nil {
			return f, err
		}
	}
	f.cpu = time.Duration(seconds * float64(time.Second))
	return f, nil
}

// scrape returns the node's metrics in Prometheus's text format.
func (n *nodeProcess) scrape(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	return scrape(ctx, n.admin)
}

// Metrics returns the sum of the samples of each of a node's named metrics.
func Metrics(ctx context.Context, admin *client.Client, names ...string) ([]float64, error) {
	text, err := scrape(ctx, admin)
	if err != nil {
		return nil, fmt.Errorf("cannot read the node's metrics: %w", err)
	}
	sums := make([]float64, len(names))
	for i, name := range names {
		if sums[i], err = sumSamples(text, name); err != nil {
			return nil, err
		}
	}
	return sums, nil
}

func scrape(ctx context.Context, admin *client.Client) ([]byte, error) {
	resp, err := admin.Probe(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, client.ReadError(resp)
	}
	return io.ReadAll(io.LimitReader(resp.Body, client.MaxResponseBytes))
}

// sumSamples returns the sum of a metric's samples.
func sumSamples(text []byte, name string) (float64, error) {
	sum := 0.0
	for line := range strings.Lines(string(text)) {
		rest, ok := strings.CutPrefix(line, name)
		if !ok || rest == "" || rest[0] != ' ' && rest[0] != '{' {
			continue
		}
		f := strings.Fields(rest[strings.LastIndexByte(rest, '}')+1:])
		if len(f) > 0 {
			v, err := strconv.ParseFloat(f[0], 64)
			if err != nil {
				return 0, fmt.Errorf("cannot parse the value of the metric %s: %w", name, err)
			}
			sum += v
		}
	}
	return sum, nil
}
