package nexmark

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options describe a run.
type Options struct {
	Binary, Dir, Host string // of the nodes: see bench.StartNode
	ServeArgs         []string

	Seeds      []string // of Kafka
	Topic      string   // of the events, which stays for later runs; empty: one named after their number
	Events     int64
	Partitions int32
	Queries    []int
	Flink      string // the script that runs a query on Flink; empty: gemello runs alone
	Baseline   string // another gemello binary, which takes the place of Flink
}

type run struct {
	Options
	log *eventlog.Log
}

// measurement is what one engine has made of one query.
type measurement struct {
	digest
	perEvent float64 // CPU time in nanoseconds
}

// Run prints one Go benchmark line for each query. With a peer, it fails if the rows of any query differ.
func Run(ctx context.Context, o Options, out io.Writer) error {
	if o.Events < 1 || o.Partitions < 1 {
		return errors.New("the numbers of events and of partitions must be at least 1")
	}
	if o.Topic == "" {
		o.Topic = fmt.Sprintf("nexmark-%d-in-%d", o.Events, o.Partitions)
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: o.Seeds, ClientID: "gemello-bench"})
	if err != nil {
		return err
	}
	defer log.Close()
	r := &run{o, log}
	if err := r.prepare(ctx); err != nil {
		return err
	}
	other, name := r.peer()
	unit := strings.ToLower(name)
	var unequal []int
	var logSum, withState float64
	for _, query := range o.Queries {
		ours, err := r.measure(ctx, r.gemello(o.Binary), query)
		if err != nil {
			return fmt.Errorf("query %d on gemello: %w", query, err)
		}
		line := fmt.Sprintf("BenchmarkNEXMark/q%d\t%d\t%d rows\t%.0f cpu-ns/event", query, o.Events, ours.rows, ours.perEvent)
		if other != nil {
			peer, err := r.measure(ctx, other, query)
			if err != nil {
				return fmt.Errorf("query %d on %s: %w", query, name, err)
			}
			ratio := ours.perEvent / peer.perEvent
			line += fmt.Sprintf("\t%d %s-rows\t%.0f %s-cpu-ns/event\t%.3f of-%s", peer.rows, unit, peer.perEvent, unit, ratio, unit)
			if ours.digest != peer.digest {
				unequal = append(unequal, query)
			}
			if keepsState(query) {
				logSum, withState = logSum+math.Log(ratio), withState+1
			}
		}
		fmt.Fprintln(out, line)
	}
	if withState > 0 {
		fmt.Fprintf(out, "BenchmarkNEXMark/geomean-with-state\t%.0f\t%.3f of-%s\n", withState, math.Exp(logSum/withState), unit)
	}
	if len(unequal) > 0 {
		return fmt.Errorf("gemello and %s produced different rows for the queries %v", name, unequal)
	}
	if other != nil {
		fmt.Fprintln(out, "The rows of all queries are equal.")
	}
	return nil
}

// peer returns the engine with which gemello is compared and its name, or nil.
func (r *run) peer() (engine, string) {
	switch {
	case r.Flink != "":
		return r.flink, "Flink"
	case r.Baseline != "":
		return r.gemello(r.Baseline), "baseline"
	}
	return nil, ""
}

// prepare builds the peer, and writes the events unless their topic has them already.
func (r *run) prepare(ctx context.Context) error {
	if r.Flink != "" {
		if _, _, err := bench.RunPeerScript(ctx, r.Flink, "--build"); err != nil {
			return err
		}
	}
	if err := r.create(ctx, r.Topic); err != nil {
		return err
	}
	ranges, err := r.log.Offsets(ctx, r.Topic)
	if err != nil {
		return err
	}
	var records int64
	for _, of := range ranges {
		records += of.High - of.Start
	}
	switch records {
	case 0:
		return produce(ctx, r.Seeds, r.Topic, r.Partitions, r.Events)
	case r.Events + int64(r.Partitions):
		return nil
	}
	return fmt.Errorf("the topic %s has %d records, which are not the events of this run; delete the topic, or name another with --topic", r.Topic, records)
}

func (r *run) create(ctx context.Context, topic string) error {
	return r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: topic, Partitions: r.Partitions, Retention: -1, RetentionBytes: -1})
}

// measure runs a query on an engine, into a topic that exists only meanwhile.
func (r *run) measure(ctx context.Context, e engine, query int) (m measurement, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	out := fmt.Sprintf("nexmark-q%d-%d", query, time.Now().UnixMilli())
	if err := r.create(ctx, out); err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, r.log.DeleteTopics(context.WithoutCancel(ctx), out)) }()
	cpu, err := e(ctx, query, out)
	if err != nil {
		return m, err
	}
	m.perEvent = float64(cpu.Nanoseconds()) / float64(r.Events)
	m.digest, err = digestOf(ctx, r.log, out)
	return m, err
}
