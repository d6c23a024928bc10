package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// HoppingNodesOptions describe the job of HoppingOptions on one node and on several that
// share it, in turn, on the same log.
type HoppingNodesOptions struct {
	NodesOptions
	Job      HoppingOptions // query and input topic
	Nodes    int            // 0: 3
	Standbys int            // copies of each partition on several nodes
	Rounds   int            // 0: 2
	Records  int64          // that are made as input on a log of the run's own; 0: 5,000,000
}

// HoppingNodes prints how fast both get through the input, from the moment at which the
// pipeline is applied until all of the input is committed.
func HoppingNodes(ctx context.Context, o HoppingNodesOptions, out io.Writer) error {
	orDefault(&o.Nodes, 3)
	orDefault(&o.Rounds, 2)
	orDefault(&o.Records, 5_000_000)
	ownLog := len(o.Kafka) == 0
	run, err := o.begin(ctx)
	if err != nil {
		return err
	}
	defer run.end()
	r := &hoppingRun{HoppingNodesOptions: o, run: run}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: run.Kafka, ClientID: "gemello-bench", Logger: o.Job.Logger}); err != nil {
		return err
	}
	defer r.log.Close()
	if ownLog {
		if err := r.fill(ctx, o.Job.In, bytes.Clone); err != nil {
			return fmt.Errorf("cannot fill the topic %s with test records: %w", o.Job.In, err)
		}
	}
	if r.ends, err = r.log.Offsets(ctx, o.Job.In); err != nil {
		return err
	}
	var rates [2][]float64
	for round := range o.Rounds {
		for i, nodes := range []int{1, o.Nodes} {
			rate, _, err := r.once(ctx, fmt.Sprintf("hopping-%d-%d", i, round), nodes, out)
			if err != nil {
				return fmt.Errorf("the run with %d nodes failed: %w", nodes, err)
			}
			rates[i] = append(rates[i], rate)
		}
	}
	one, all := Median(rates[0]), Median(rates[1])
	fmt.Fprintf(out, "REPORT\tnodes=%d\tstandbys=%d\trps=%.0f\trps_one=%.0f\tratio=%.2f\n", o.Nodes, o.Standbys, all, one, all/one)
	return nil
}

type hoppingRun struct {
	HoppingNodesOptions
	run  *nodesRun
	log  *eventlog.Log
	ends map[int32]eventlog.Range // of the input
	// registry has the schema of the input, if the input is Avro.
	registry string
}

// once runs the job on a new hub and returns the records per second and the CPU seconds per million records.
func (r *hoppingRun) once(ctx context.Context, name string, nodes int, out io.Writer) (rate, cost float64, _ error) {
	hub, err := r.run.startHub(ctx, name, nodes, r.Standbys)
	if err != nil {
		return 0, 0, err
	}
	defer hub.stop()
	if _, err := hub.settled(ctx, (*clusterPartition).atHome); err != nil {
		return 0, 0, err
	}
	job := r.Job
	job.Out = r.run.name(job.Out + "-" + name)
	settings, label := map[string]string{"query": job.query(""), "outOfOrder": job.Late.String(), "late": (job.Late + time.Second).String()}, ""
	if r.registry != "" {
		settings["format"], settings["registry"], label = "avro", r.registry, "/format=avro"
	}
	if job.Repair > 0 {
		settings["repair"] = job.Repair.String()
	}
	body, err := json.Marshal(settings)
	if err != nil {
		return 0, 0, err
	}
	cpu, began := hub.cpu(), time.Now()
	if err := hub.nodes[0].Call(ctx, http.MethodPut, "/pipelines/hopping", body, nil); err != nil {
		return 0, 0, err
	}
	if err := r.committed(ctx, hub.name); err != nil {
		return 0, 0, err
	}
	took, records := time.Since(began), int64(0)
	for _, e := range r.ends {
		records += e.Stable - e.Start
	}
	rate, cost = float64(records)/took.Seconds(), (hub.cpu()-cpu).Seconds()/float64(records)*1e6
	report(out, fmt.Sprintf("HoppingNodes/nodes=%d/standbys=%d/size=%s/hop=%s", nodes, min(r.Standbys, nodes-1), job.Size, job.Hop)+label, records,
		1e9/rate, "ns/op", rate, "records/s", cost, "cpu-s/M")
	return rate, cost, nil
}

// committed waits until the checkpoints of a hub tell that all of the input is.
func (r *hoppingRun) committed(ctx context.Context, hub string) error {
	topic := eventlog.HubTopic(hub, eventlog.TopicCheckpoints)
	ranges, err := r.log.Offsets(ctx, topic)
	if err != nil {
		return err
	}
	from, left := map[int32]int64{}, map[string]int64{}
	for p, at := range ranges {
		from[p] = at.Start
	}
	for p, end := range r.ends {
		left[fmt.Sprintf("%s.p.%s.%d", hub, r.Job.In, p)] = end.Stable
	}
	all, cancel := context.WithCancel(ctx)
	defer cancel()
	var unread error
	err = r.log.FollowCommits(all, topic, from, func(rec *eventlog.Record) {
		if len(rec.Value) == 0 {
			return // a core that is no more
		}
		c, err := recovery.DecodeCheckpoint(rec.Value)
		if err != nil {
			unread = fmt.Errorf("cannot read the checkpoint at offset %d: %w", rec.Offset, err)
			cancel()
			return
		}
		maps.DeleteFunc(left, func(core string, end int64) bool { return core == c.Core && c.Offset >= end })
		if len(left) == 0 {
			cancel()
		}
	}, nil)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("%d partitions did not finish processing the benchmark's input: %w", len(left), errors.Join(unread, ctx.Err()))
	}
	return err
}

// hoppingDevices and hoppingPace are those of the input: devices, and records a millisecond
// of event time.
const (
	hoppingDevices = 100_000
	hoppingPace    = 20
)

// fill makes the input: measurements of many devices in the order of their times. encode returns the
// value for a measurement's JSON, which it must not keep.
func (r *hoppingRun) fill(ctx context.Context, topic string, encode func([]byte) []byte) error {
	const partitions = 8
	// The times lie long ago, where a retention would end them.
	err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: topic, Partitions: partitions, Retention: -1, RetentionBytes: -1})
	if err != nil {
		return err
	}
	a, err := r.log.NewAppender(eventlog.AppenderOptions{Linger: 5 * time.Millisecond})
	if err != nil {
		return err
	}
	defer a.Close()
	var failed atomic.Pointer[error]
	done := func(_ *eventlog.Record, err error) {
		if err != nil {
			failed.CompareAndSwap(nil, &err)
		}
	}
	random, s := rand.New(rand.NewPCG(5, 6)), newSensor()
	for n := int64(0); n < r.Records && ctx.Err() == nil && failed.Load() == nil; n++ {
		ms := benchStart + n/hoppingPace
		s.set(random.IntN(hoppingDevices), ms)
		a.Append(ctx, &eventlog.Record{Topic: topic, Key: bytes.Clone(s.key()), Value: encode(s.buf), Timestamp: time.UnixMilli(ms)}, done)
	}
	if err := a.Flush(ctx); err != nil {
		return err
	}
	if err := failed.Load(); err != nil {
		return *err
	}
	return ctx.Err()
}
