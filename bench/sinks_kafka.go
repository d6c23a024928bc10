package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

// intoKafka copies the rows to a new topic of another log, and compares the time with that of the
// PostgreSQL sink.
func (b *backlog) intoKafka(ctx context.Context, o SinksOptions, format string, out io.Writer) error {
	d := definition.Sink{Name: "kafka-" + format, KafkaTopic: "gemello-bench-" + rand.Text(), Format: format}
	if format == definition.FormatAvro {
		if d.Registry = o.Registry; d.Registry == "" {
			return nil
		}
	}
	brokers := o.Kafka
	if len(brokers) == 0 {
		dir := filepath.Join(b.dir, d.Name)
		defer os.RemoveAll(dir)
		options := child.Options{Log: dir + ".log", Env: append(os.Environ(), child.TrustUnknownOwners)}
		process, address, err := child.StartLog(ctx, options, o.Binary, "--data", dir, "--listen", net.JoinHostPort(o.Host, "0"))
		if err != nil {
			return err
		}
		defer process.Kill()
		brokers = []string{address}
	}
	d.Kafka = strings.Join(brokers, ",")
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: brokers})
	if err != nil {
		return err
	}
	defer log.Close()
	if err := log.EnsureTopics(ctx, eventlog.TopicSpec{Name: d.KafkaTopic, Partitions: o.Partitions}); err != nil {
		return err
	}
	took, err := b.deliver(ctx, d, func() (bool, error) {
		// The offsets include transaction markers, so only the sink's own count is exact. Asking for that
		// count all the time would slow the node down.
		ends, err := log.Stable(ctx, d.KafkaTopic)
		var offsets int64
		for _, end := range ends {
			offsets += end
		}
		var status struct{ Delivered int }
		if err == nil && offsets >= int64(b.rows) {
			err = b.node.Call(ctx, http.MethodGet, "/sinks/"+d.Name, nil, &status)
		}
		return status.Delivered >= b.rows, err
	})
	if err != nil {
		return err
	}
	b.reportSink(out, d.Name, took, "postgres", b.postgresTook)
	if err := b.checkCopy(ctx, log, d.KafkaTopic); err != nil {
		return err
	}
	return log.DeleteTopics(ctx, d.KafkaTopic)
}

// checkCopy fails unless a topic has as many committed records as the backlog.
func (b *backlog) checkCopy(ctx context.Context, log *eventlog.Log, topic string) error {
	ranges, err := log.Offsets(ctx, topic)
	records := 0
	for partition, r := range ranges {
		if err == nil {
			err = log.ReadRange(ctx, topic, partition, r.Start, r.Stable, func(*eventlog.Record) error { records++; return nil })
		}
	}
	if err == nil && records != b.rows {
		err = fmt.Errorf("the Kafka sink has written %d records for %d rows", records, b.rows)
	}
	return err
}
