package bench

import (
	"context"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Ways to write one record and to wait until it is acknowledged.
const (
	aloneClient   = "single"   // the client of a node, over a socket
	aloneBlocking = "blocking" // one thread that sends and waits, over a socket
	aloneInside   = "inside"   // the client of a node, from the log's process
	aloneFloor    = "floor"    // as blocking, from a server that syncs and does nothing else
)

// single measures one record at a time with the client that nodes use.
func (l *logLoad) single(ctx context.Context, way string) error {
	topic, err := l.topic(ctx, way)
	if err != nil {
		return err
	}
	a, err := l.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		return err
	}
	defer a.Close()
	key, acked := []byte("device"), make(chan error, 1)
	done := func(_ *eventlog.Record, err error) { acked <- err }
	return l.alone(way, func(value []byte) error {
		a.Append(ctx, &eventlog.Record{Topic: topic, Key: key, Value: value}, done)
		return <-acked
	})
}

// alone measures records each of which is written after the acknowledgement of
// the one before, in turn with what the disk alone takes: a disk that is shared is
// another one in each minute.
func (l *logLoad) alone(way string, write func(value []byte) error) error {
	disk, end, err := openDisk(l.target.dir, l.Payload)
	if err != nil {
		return err
	}
	defer end()
	values := telemetry(l.Payload)
	var lat, syncs latencies
	const warm, most = 200, 5000
	until := time.Now().Add(l.Warm + l.Measured)
	for n := 0; n < most+warm && time.Now().Before(until); n++ {
		sync, err := disk.append()
		if err != nil {
			return err
		}
		start := time.Now()
		if err := write(values[n%len(values)]); err != nil {
			return err
		}
		if n >= warm {
			lat.add(time.Since(start))
			syncs.add(sync)
		}
	}
	p50, p99 := micros(lat.quantile(0.5)), micros(lat.quantile(0.99))
	l.target.add(way+"_p50_us", p50)
	l.target.add(way+"_p99_us", p99)
	l.target.add(way+"_sync_p50_us", micros(syncs.quantile(0.5)))
	name := "LogSingle/log=" + l.target.name
	if way != aloneClient {
		name += "/" + way
	}
	report(l.out, name, lat.n, p50*1e3, "ns/op", p50, "p50-µs", p99, "p99-µs")
	return nil
}

// toSync is how many syncs a record alone takes. A sync takes the delay or the
// disk's own time, whichever is longer. It is false for what was not measured.
func (t *logTarget) toSync(way string) (float64, bool) {
	record := t.values(way + "_p50_us")
	if len(record) == 0 {
		return 0, false
	}
	return Median(record) / max(micros(t.syncDelay), Median(t.values(way+"_sync_p50_us"))), true
}
