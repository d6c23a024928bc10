package counter

import (
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/eventlog"
)

//go:embed counter.js
var code string

// Options describe a run.
type Options struct {
	bench.NodesOptions
	Keys, Records int           // of the generated input
	In            string        // an existing topic to read in place of generated input
	Grace         time.Duration // out-of-order tolerance; the late tolerance is a second more
	Renew         bool          // each record sets the timer, and not only the first record of a key
	Memory        int64         // each node's limits.total_memory; 0: the default
	Takeover      bool          // run two nodes, and kill one after the input
	Flink         string        // the script that runs the same job on Flink; empty: gemello runs alone
	Limit         time.Duration // of the whole run
}

// Validate returns an error that names an invalid flag.
func (o *Options) Validate() error {
	switch {
	case o.Keys < 1:
		return errors.New("--keys must be at least 1")
	case o.Records < o.Keys || o.Records > maxRecords:
		return fmt.Errorf("--records must be between the number of keys and %d", maxRecords)
	case o.Flink != "" && o.Takeover:
		return errors.New("--flink cannot be combined with --takeover")
	case o.In != "" && (len(o.Kafka) == 0 || o.Takeover):
		return errors.New("--in needs --kafka, and cannot be combined with --takeover")
	}
	return nil
}

type run struct {
	Options
	hub    *bench.Hub
	log    *eventlog.Log
	output string         // topic
	counts map[string]int // of the input's records, by key
}

// Run prints the CPU time and memory that the nodes need from the start of the pipeline until the
// counts are committed, and the duration of the takeover. It fails if a count is wrong, or if a node
// exceeds o.Memory.
func Run(ctx context.Context, o Options, out io.Writer) (err error) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	if o.Memory > 0 {
		o.ServeArgs = append([]string{"--limits.total_memory", fmt.Sprint(o.Memory)}, o.ServeArgs...)
	}
	nodes := 1
	if o.Takeover {
		nodes = 2
	}
	mark := strings.ToLower(rand.Text()[:6])
	r := &run{Options: o, output: "counts-" + mark}
	if r.hub, err = bench.StartHub(ctx, o.NodesOptions, "actors", nodes, false); err != nil {
		return err
	}
	defer r.hub.Stop()
	watchers.Go(func() {
		<-r.hub.Nodes[0].Exited()
		cancel()
	})
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: r.hub.Kafka, ClientID: "gemello-bench"}); err != nil {
		return err
	}
	defer r.log.Close()
	if r.In == "" {
		r.In = "readings-" + mark
		if err := r.generate(ctx); err != nil {
			return err
		}
	}
	if err := r.countInput(ctx); err != nil {
		return err
	}
	if err = r.measure(ctx, out); err == nil && r.Takeover {
		err = r.takeOver(ctx, out)
	}
	if err == nil && r.Flink != "" {
		err = r.compareWithFlink(ctx, out)
	}
	return errors.Join(r.hub.Nodes[0].Failure(), err)
}

func (r *run) apply(ctx context.Context) error {
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: r.output, Partitions: partitions}); err != nil {
		return err
	}
	body, err := json.Marshal(map[string]any{
		"query": fmt.Sprintf("SELECT * INTO [%s] FROM actor.counter([%s] TIMESTAMP BY DATEADD(millisecond, ts, '1970-01-01T00:00:00Z') PARTITION BY deviceId)",
			r.output, r.In),
		"functions":  map[string]string{"counter": fmt.Sprintf("const RENEW = %t;\n%s", r.Renew, code)},
		"outOfOrder": r.Grace.String(), "late": (r.Grace + time.Second).String(),
	})
	if err != nil {
		return err
	}
	return r.hub.Nodes[0].Call(ctx, http.MethodPut, "/pipelines/counter", body, nil)
}

// measure runs the job over the input.
func (r *run) measure(ctx context.Context, out io.Writer) error {
	began, cpu, logCPU := time.Now(), r.cpu(), r.hub.LogUsage().CPU
	err := r.apply(ctx)
	switch {
	case err != nil:
	case r.Takeover:
		err = r.probe(ctx, 1)
	default:
		err = r.expect(ctx, r.output, 0, r.counts)
	}
	if err != nil {
		return err
	}
	took, millions := time.Since(began), float64(r.Records)/1e6
	peak, err := r.peakMiB()
	metrics := []any{float64(r.Records) / took.Seconds(), "records/s", (r.cpu() - cpu).Seconds() / millions, "cpu-s/M", peak, "peak-rss-MiB"}
	if len(r.Kafka) == 0 {
		metrics = append(metrics, (r.hub.LogUsage().CPU-logCPU).Seconds()/millions, "log-cpu-s/M")
	}
	bench.Report(out, fmt.Sprintf("Actors/keys=%d/renew=%t/nodes=%d", r.Keys, r.Renew, len(r.hub.Nodes)), int64(r.Records), metrics...)
	return err
}

// takeOver kills the second node once the standby copies are ready, and prints how long it takes
// until the actors of all partitions have answered a record that was sent after the kill.
func (r *run) takeOver(ctx context.Context, out io.Writer) error {
	if _, err := r.hub.Owners(ctx); err != nil {
		return err
	}
	if _, err := r.peakMiB(); err != nil {
		return err
	}
	killed := time.Now()
	r.hub.Nodes[1].Kill()
	if err := r.probe(ctx, 2); err != nil {
		return fmt.Errorf("after the takeover: %w", err)
	}
	peak, err := r.peakMiB()
	bench.Report(out, fmt.Sprintf("ActorsTakeover/keys=%d", r.Keys), 1, time.Since(killed).Seconds(), "s", peak, "peak-rss-MiB")
	return err
}

func (r *run) cpu() (sum time.Duration) {
	for _, node := range r.hub.Nodes {
		sum += node.CPU()
	}
	return sum
}

// peakMiB returns the most resident memory that a running node has had, and an error if that exceeds the limit.
func (r *run) peakMiB() (int64, error) {
	var peak int64
	for _, node := range r.hub.Nodes {
		peak = max(peak, node.PeakMemory())
	}
	if r.Memory > 0 && peak > r.Memory {
		return peak >> 20, fmt.Errorf("a node's resident memory reached %d MiB, which is more than its limit of %d MiB", peak>>20, r.Memory>>20)
	}
	return peak >> 20, nil
}
