package scale

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
)

// node is a node that is measured.
type node struct {
	bench.Endpoint
	process *bench.Node // nil if the benchmark has not started the node
}

// call sends a request to a path below /api/v1, and decodes the response into out unless out is
// nil. It returns the response's header.
func (n *node) call(ctx context.Context, method, path string, header http.Header, body []byte, out any) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	resp, err := n.Admin.Request(ctx, method, path, nil, header, body)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, client.MaxResponseBytes))
	if err == nil && out != nil {
		err = json.Unmarshal(text, out)
	}
	return resp.Header, err
}

// usage is what all nodes together have used up to a moment. Times are in seconds, and sizes in bytes.
type usage struct {
	at                   time.Time
	cpu, logCPU, ownCPU  float64
	collectorCPU         float64 // 0 for a binary that does not report it
	resident, peak       float64
	written, allocations float64
	records              float64 // written to all topics, without transaction markers
}

func (r *run) usage(ctx context.Context) (usage, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	u := usage{ownCPU: bench.OwnCPU().Seconds()}
	if r.hub != nil {
		log := r.hub.LogUsage()
		u.logCPU, u.written = log.CPU.Seconds(), float64(log.Written)
	}
	for _, n := range r.nodes {
		m, err := bench.Metrics(ctx, n.Admin, "process_cpu_seconds_total", "process_resident_memory_bytes", "go_memstats_alloc_bytes_total",
			"gemello_eventlog_append_records_total", "gemello_eventlog_commit_records_total", "go_cpu_classes_gc_total_cpu_seconds_total")
		if err != nil {
			return u, err
		}
		u.cpu, u.resident, u.allocations = u.cpu+m[0], u.resident+m[1], u.allocations+m[2]
		u.records, u.collectorCPU = u.records+m[3]+m[4], u.collectorCPU+m[5]
		if n.process != nil {
			u.written += float64(n.process.Broker(false).Usage().Written)
			u.peak += float64(n.process.PeakMemory())
		}
	}
	u.at = time.Now()
	return u, nil
}

// heap is what the nodes hold. The bytes include stacks.
type heap struct{ bytes, objects float64 }

// liveMemory returns what the nodes hold right after a garbage
// collection, or zero for a hub that the benchmark has not started. An older binary cannot be asked to
// collect, so this waits for its next collection, which takes up to two minutes.
func (r *run) liveMemory(ctx context.Context, phase string) (live heap, err error) {
	if r.hub == nil {
		return heap{}, nil
	}
	asked := float64(time.Now().UnixMicro()) / 1e6
	for i, n := range r.nodes {
		// The first collection leaves the contents of sync.Pools.
		if err := n.process.Profile(ctx, "threadcreate?gc=1", io.Discard); err != nil {
			return heap{}, err
		}
		if err := r.saveProfile(ctx, i, "heap?gc=1", phase+".heap"); err != nil {
			return heap{}, err
		}
		err := await(ctx, "a garbage collection", func(ctx context.Context) (bool, error) {
			m, err := bench.Metrics(ctx, n.Admin, "go_memstats_last_gc_time_seconds", "go_memstats_heap_alloc_bytes", "go_memstats_stack_inuse_bytes", "go_memstats_heap_objects")
			if err != nil || m[0] < asked {
				return false, err
			}
			live = heap{live.bytes + m[1] + m[2], live.objects + m[3]}
			return true, nil
		})
		if err != nil {
			return heap{}, err
		}
	}
	return live, nil
}

// lag returns how many records of the log the nodes have yet to process.
func (r *run) lag(ctx context.Context) (records int64, err error) {
	for _, n := range r.nodes {
		var status struct{ Cores []struct{ Lag int64 } }
		if _, err := n.call(ctx, http.MethodGet, "/status", nil, nil, &status); err != nil {
			return 0, err
		}
		for _, core := range status.Cores {
			records += max(0, core.Lag)
		}
	}
	return records, nil
}

// catchUp waits until the nodes have processed their log, so that a phase pays for its own work.
// A hub that was already running may have other work, and is not waited for.
func (r *run) catchUp(ctx context.Context) error {
	return await(ctx, "the nodes to catch up with the log", func(ctx context.Context) (bool, error) {
		lag, err := r.lag(ctx)
		return lag == 0 || r.hub == nil, err
	})
}

// await calls done until it returns true or an error.
func await(ctx context.Context, what string, done func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		if ok, err := done(ctx); ok || err != nil {
			return err
		}
		if !pause.For(ctx, 500*time.Millisecond) {
			return fmt.Errorf("stopped waiting for %s: %w", what, ctx.Err())
		}
	}
}
