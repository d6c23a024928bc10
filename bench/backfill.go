package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/windows"
)

// BackfillOptions describe a backfill beside a live pipeline that reads the same topic.
type BackfillOptions struct {
	Dir     string  // of the log and the stores; empty: the system's temporary directory
	Records int     // that the backfill reads; 0: 10 million
	Devices int     // 0: 1000
	Rate    float64 // live records a second; 0: 2000
	Rows    bool    // the backfill writes a row for each record, instead of counting them in windows
	Logger  *slog.Logger
}

const (
	backfillPartitions = 8
	backfillTopic      = "readings"
	backfillBaseline   = 3 * time.Second
	// backfillSpan is how long ago the first old record was written.
	backfillSpan = 24 * time.Hour
)

// Backfill prints how long the rows of a live pipeline take before and during a backfill. It fails
// unless the backfill has counted each old record once.
func Backfill(ctx context.Context, o BackfillOptions, out io.Writer) (err error) {
	orDefault(&o.Records, 10_000_000)
	orDefault(&o.Devices, 1000)
	orDefault(&o.Rate, 2000)
	dir, err := os.MkdirTemp(o.Dir, "gemello-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	server, err := logserver.Start(ctx, logserver.Options{Dir: filepath.Join(dir, "log"), SyncWrites: true, TrustUnknownOwners: true, Logger: o.Logger})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	r := &backfillRun{BackfillOptions: o}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: []string{server.Addr()}, Logger: o.Logger}); err != nil {
		return err
	}
	defer r.log.Close()
	if r.appender, err = r.log.NewAppender(eventlog.AppenderOptions{}); err != nil {
		return err
	}
	defer r.appender.Close()
	if err := r.writeHistory(ctx); err != nil {
		return err
	}
	r.node, err = actors.Start(ctx, actors.Options{Log: r.log, Cluster: joinCluster, Hub: "bench", Data: dir, Partitions: backfillPartitions, Logger: o.Logger}, true)
	if err != nil {
		return err
	}
	defer func() {
		stop, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		err = errors.Join(err, r.node.Stop(stop))
	}()
	took, err := r.measure(ctx)
	if err != nil {
		return err
	}
	if err := r.checkCounts(ctx); err != nil {
		return err
	}
	millis := func(d time.Duration) float64 { return micros(d) / 1000 }
	for phase, name := range []string{"before", "during"} {
		l := &r.delays[phase]
		report(out, "Backfill/phase="+name, l.n, millis(l.quantile(0.5)), "p50-ms", millis(l.quantile(0.99)), "p99-ms", millis(r.longest[phase]), "max-ms")
	}
	_, err = fmt.Fprintf(out, "REPORT\trecords=%d\tseconds=%.1f\trecords_per_second=%.0f\tmax_delay_before_ms=%.0f\tmax_delay_during_ms=%.0f\tadded_delay_ms=%.0f\n",
		o.Records, took.Seconds(), float64(o.Records)/took.Seconds(), millis(r.longest[0]), millis(r.longest[1]), millis(max(0, r.longest[1]-r.longest[0])))
	return err
}

type backfillRun struct {
	BackfillOptions
	log      *eventlog.Log
	appender *eventlog.Appender
	node     *actors.Node

	// Of the live rows that came before the backfill began, and of the later ones.
	began   atomic.Int64 // Unix nanoseconds; 0: the backfill has not begun
	delays  [2]latencies
	longest [2]time.Duration
}

// append writes records from a number on. Live records carry the time at which they were sent.
func (r *backfillRun) append(ctx context.Context, first, n int, at func(i int) time.Time, live bool, done func(error)) {
	records := make([]eventlog.Record, n)
	for i := range records {
		id, t, sent := fmt.Appendf(nil, "device-%05d", (first+i)%r.Devices), at(first+i), int64(0)
		if live {
			sent = t.UnixNano()
		}
		value := fmt.Appendf(nil, `{"deviceId":%q,"temperature":%d.5,"humidity":%d,"sent":%d}`, id, i%40, i%100, sent)
		records[i] = eventlog.Record{Topic: backfillTopic, Key: id, Value: value, Timestamp: t}
	}
	r.appender.AppendAll(ctx, records, done)
}

func (r *backfillRun) writeHistory(ctx context.Context) error {
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: backfillTopic, Partitions: backfillPartitions}); err != nil {
		return err
	}
	const batch = 10_000
	start, step := time.Now().Add(-backfillSpan), (backfillSpan-time.Hour)/time.Duration(r.Records)
	done := make(chan error, 1)
	for first := 0; first < r.Records; first += batch {
		r.append(ctx, first, min(batch, r.Records-first), func(i int) time.Time { return start.Add(time.Duration(i) * step) }, false, func(err error) { done <- err })
		if err := <-done; err != nil {
			return err
		}
	}
	return nil
}

// apply applies a pipeline, and waits until it has read what the topic held then.
func (r *backfillRun) apply(ctx context.Context, how change.How, name, query string) error {
	ends, err := r.log.Stable(ctx, backfillTopic)
	if err != nil {
		return err
	}
	d := pipelines.Definition{Name: name, Query: query, Late: 5 * windows.Second, Early: pipelines.DefaultEarly}
	if err := r.node.StorePipelines(ctx, device.Audit{}, how, d); err != nil {
		return err
	}
	for pause.For(ctx, 50*time.Millisecond) {
		s, _, err := r.node.Pipeline(ctx, name)
		if err != nil {
			return err
		}
		done := s.State == "running"
		for i := range s.Partitions {
			done = done && s.Partitions[i].Position >= ends[s.Partitions[i].Partition]
		}
		if done {
			return nil
		}
	}
	return ctx.Err()
}

// measure returns how long the backfill takes until it has joined the live pipeline.
func (r *backfillRun) measure(ctx context.Context) (took time.Duration, err error) {
	if err := r.apply(ctx, change.How{}, "live", "SELECT deviceId, sent INTO live FROM readings WHERE sent > 0"); err != nil {
		return 0, err
	}
	query := "SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean INTO history FROM readings WHERE sent = 0 GROUP BY deviceId, TumblingWindow(minute, 10)"
	if r.Rows {
		query = "SELECT deviceId, 1 AS n, temperature INTO history FROM readings WHERE sent = 0"
	}
	loading, stop := context.WithCancel(ctx)
	defer stop()
	g, loading := errgroup.WithContext(loading)
	g.Go(func() error { return r.sendLive(loading) })
	g.Go(func() error { return r.readLive(loading) })
	g.Go(func() error {
		defer stop()
		pause.For(loading, backfillBaseline)
		began := time.Now()
		r.began.Store(began.UnixNano())
		err := r.apply(loading, change.How{FromStart: true}, "history", query)
		took = time.Since(began)
		pause.For(loading, backfillBaseline) // the rows that the join has delayed are still to come
		return err
	})
	return took, g.Wait()
}

func (r *backfillRun) sendLive(ctx context.Context) error {
	start, failed := time.Now(), make(chan error, 1)
	for sent := 0; pause.For(ctx, 10*time.Millisecond) && len(failed) == 0; {
		due := int(time.Since(start).Seconds()*r.Rate) - sent
		r.append(context.WithoutCancel(ctx), sent, due, func(int) time.Time { return time.Now() }, true, func(err error) {
			if err != nil {
				select {
				case failed <- err:
				default:
				}
			}
		})
		sent += due
	}
	if len(failed) > 0 {
		return <-failed
	}
	return nil
}

func (r *backfillRun) readLive(ctx context.Context) error {
	reader, err := r.log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		return err
	}
	defer reader.Close()
	for p := range int32(backfillPartitions) {
		reader.Assign("live", p, 0)
	}
	for {
		batches, err := reader.Poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		now, began := time.Now(), r.began.Load()
		for _, b := range batches {
			for _, rec := range b.Records {
				var row struct{ Sent int64 }
				err = errors.Join(err, json.Unmarshal(rec.Value, &row))
				phase, delay := 0, now.Sub(time.Unix(0, row.Sent))
				if began > 0 {
					phase = 1
				}
				r.delays[phase].add(delay)
				r.longest[phase] = max(r.longest[phase], delay)
			}
		}
		if err != nil {
			return err
		}
	}
}

func (r *backfillRun) checkCounts(ctx context.Context) error {
	offsets, err := r.log.Offsets(ctx, "history")
	counted := 0
	for p, there := range offsets {
		err = errors.Join(err, r.log.ReadRange(ctx, "history", p, there.Start, there.Stable, func(rec *eventlog.Record) error {
			var row struct{ N int }
			err := json.Unmarshal(rec.Value, &row)
			counted += row.N
			return err
		}))
	}
	if err == nil && counted != r.Records {
		return fmt.Errorf("the backfill has counted %d records instead of %d", counted, r.Records)
	}
	return err
}
