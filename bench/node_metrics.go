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
func (n *Node) footprint(ctx context.Context, settle time.Duration) (f footprint, err error) {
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
func (n *Node) scrape(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	return scrape(ctx, n.Admin)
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

// Metric returns the sum of the samples of one of the node's metrics.
func (n *Node) Metric(ctx context.Context, name string) (float64, error) {
	text, err := n.scrape(ctx)
	if err != nil {
		return 0, fmt.Errorf("cannot read the node's metrics: %w", err)
	}
	return sumSamples(text, name)
}

// CPUProfile records a CPU profile of the node for a duration, and writes the profile to w.
func (n *Node) CPUProfile(ctx context.Context, d time.Duration, w io.Writer) error {
	return n.Profile(ctx, fmt.Sprintf("profile?seconds=%.3f", d.Seconds()), w)
}

// Profile writes the node's response for a path below /debug/pprof, such as "heap?gc=1", to w.
func (n *Node) Profile(ctx context.Context, path string, w io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.Info.Admin+"/debug/pprof/"+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+n.Token)
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return client.ReadError(resp)
	}
	_, err = io.Copy(w, resp.Body)
	return err
}
