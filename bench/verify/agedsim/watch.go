package agedsim

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	pollEvery = time.Second
	// maxStep limits the aging between two polls. If the test has stalled, the hub has probably stalled too.
	maxStep = 2 * pollEvery
	// overdueAfter is how late a row may be before records stop aging.
	overdueAfter = retention / 2
)

// place is a partition of a topic.
type place struct {
	topic     string
	partition int32
}

// readTopic visits the committed records that the test has not read yet.
func (r *run) readTopic(ctx context.Context, topic string, visit func(*eventlog.Record) error) error {
	ends, err := r.log.Stable(ctx, topic)
	if err != nil {
		return err
	}
	for partition, end := range ends {
		at := place{topic, partition}
		if end <= r.next[at] {
			continue
		}
		err := r.log.ScanRange(ctx, topic, partition, r.next[at], end, func(record *eventlog.Record) error {
			r.next[at] = record.Offset + 1
			return visit(record)
		})
		if err != nil {
			return err
		}
		r.next[at] = end
	}
	return nil
}

// read reads the new rows, and then the new messages.
func (r *run) read(ctx context.Context) error {
	for _, l := range r.ledgers {
		err := r.readTopic(ctx, r.topic(l.name), func(record *eventlog.Record) error {
			l.add(record)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return r.readTopic(ctx, eventlog.NamesOf(r.hub.Name).DeviceLog, r.addInput)
}

func (r *run) addInput(record *eventlog.Record) error {
	name := string(record.Key)
	switch string(eventlog.HeaderValue(record, device.HeaderKind)) {
	case device.KindTelemetry:
		m := message{device: name, zone: r.zones[name], at: record.Timestamp, partition: record.Partition, offset: record.Offset}
		if err := json.Unmarshal(record.Value, &m); err != nil {
			return err
		}
		r.messages = append(r.messages, m)
		r.verdict.Messages++
	case device.KindTwin:
		var patch struct {
			Properties struct{ Desired struct{ Zone string } }
		}
		if err := json.Unmarshal(record.Value, &patch); err != nil {
			return err
		}
		r.zones[name] = patch.Properties.Desired.Zone
	}
	return nil
}

// await calls look until it reports no problem. The problems that remain after the timeout are faults,
// which await adds to count.
func (r *run) await(ctx context.Context, count *int, look func(context.Context) ([]string, error)) error {
	deadline := time.Now().Add(simhub.Timeout)
	for {
		problems, err := look(ctx)
		if err != nil || len(problems) == 0 {
			return err
		}
		if time.Now().After(deadline) {
			for _, problem := range problems {
				r.verdict.Note(count, "%s", problem)
			}
			return errFound
		}
		pause.For(ctx, pollEvery/2)
		if err := cmp.Or(ctx.Err(), r.hub.Failure()); err != nil {
			return err
		}
	}
}

// awaitRows checks the new rows until the hub has written all rows up to a time.
func (r *run) awaitRows(ctx context.Context, until time.Time) error {
	return r.await(ctx, &r.verdict.Lost, func(ctx context.Context) (problems []string, err error) {
		err = r.hub.Retry(ctx, func(ctx context.Context) (bool, error) { return true, r.read(ctx) })
		if err != nil {
			return nil, err
		}
		for _, l := range r.ledgers {
			missing := l.check(r.messages, until)
			if len(missing) > 0 {
				first := slices.MinFunc(missing, func(a, b rowID) int { return cmp.Compare(a.at, b.at) })
				problems = append(problems, fmt.Sprintf("%s: %s and %d more rows are missing", l.name, first, len(missing)-1))
			}
		}
		if r.verdict.endsRun() {
			return nil, errFound
		}
		return problems, nil
	})
}

// awaitPipelines waits until all pipelines run on all partitions. At least one node must be ready.
func (r *run) awaitPipelines(ctx context.Context) error {
	n := r.hub.Nodes[slices.IndexFunc(r.hub.Nodes, func(n *simhub.Node) bool { return n.Ready() != nil })]
	return r.await(ctx, &r.verdict.Stuck, func(ctx context.Context) (problems []string, err error) {
		var list struct {
			Pipelines []struct{ Name, State, Cause string }
		}
		err = r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
			err := n.Admin.Call(ctx, http.MethodGet, "/pipelines", nil, nil, nil, &list)
			return simhub.Unavailable(err), err
		})
		for _, p := range list.Pipelines {
			if p.State != "running" && p.State != "catching-up" { // an edit may wait for the end of a long window
				problems = append(problems, fmt.Sprintf("pipeline %s is still %s: %s", p.Name, p.State, cmp.Or(p.Cause, "the hub names no cause")))
			}
		}
		return problems, err
	})
}

// ageUntil lets records age and expire, and checks the rows, until done returns true.
func (r *run) ageUntil(ctx context.Context, done func() bool) error {
	for !done() {
		if err := r.flushHistory(ctx); err != nil {
			return err
		}
		start := time.Now()
		for _, e := range r.expiries {
			if err := e.advance(ctx, r.log, r.verdict.Age); err != nil {
				return err
			}
		}
		pause.For(ctx, pollEvery)
		if err := r.awaitRows(ctx, time.Now().Add(-overdueAfter)); err != nil {
			return err
		}
		r.verdict.Age += min(time.Since(start), maxStep)
	}
	return nil
}

func (r *run) ageTo(ctx context.Context, age time.Duration) error {
	return r.ageUntil(ctx, func() bool { return r.verdict.Age >= age })
}
