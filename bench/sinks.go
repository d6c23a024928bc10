package bench

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/dev/pgserver"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

// SinksOptions configure Sinks.
type SinksOptions struct {
	Binary, Dir, Host string
	ServeArgs         []string
	// Rows lists the sizes of the backlog. Each size gets a new node.
	Rows       []int
	Partitions int32
	// Kafka are the brokers that the Kafka sink writes to; nil: a new "gemello log" process.
	Kafka []string
	// Registry is the URL of a Schema Registry; "": the format avro is not measured.
	Registry string
}

const (
	sinkTopic = "results"
	// sinkColumns has the types that the query of such rows would give them.
	sinkColumns = "time:timestamptz,n:bigint"
)

// backlog is a topic full of rows, and a node that has just started on it.
type backlog struct {
	node *Node
	dir  string // contains the node's data directory, "data"
	rows int
	csv  string // a file with the same rows

	postgresTook time.Duration // of the PostgreSQL sink
}

// Sinks measures how fast a node delivers a backlog, and how much memory the node needs for it.
func Sinks(ctx context.Context, o SinksOptions, out io.Writer) error {
	for _, rows := range o.Rows {
		if rows < 1 || o.Partitions < 1 {
			return errors.New("the numbers of rows and partitions must be positive")
		}
	}
	database, err := pgserver.New(ctx, pgserver.Options{Durable: true})
	if err != nil {
		return err
	}
	defer database.Close()
	for _, rows := range o.Rows {
		if err := measureSinks(ctx, o, rows, database, out); err != nil {
			return err
		}
	}
	return nil
}

func measureSinks(ctx context.Context, o SinksOptions, rows int, database *pgserver.Server, out io.Writer) error {
	n, err := StartNode(ctx, o.Binary, o.Dir, o.Host, o.ServeArgs...)
	if err != nil {
		return err
	}
	defer n.Close()
	b := &backlog{node: n, dir: n.dir, rows: rows, csv: filepath.Join(n.dir, "rows.csv")}
	if err := b.fill(ctx, o.Partitions); err != nil {
		return err
	}
	var exportTook time.Duration
	for _, measure := range []func() error{
		func() error { return b.intoPostgres(ctx, database, out) },
		func() error { return b.intoKafka(ctx, o, definition.FormatJSON, out) },
		func() error { return b.intoKafka(ctx, o, definition.FormatConnectJSON, out) },
		func() error { return b.intoKafka(ctx, o, definition.FormatAvro, out) },
		func() (err error) { exportTook, err = b.exportJSONLines(ctx, o.Binary); return err },
		func() error { return b.intoParquet(ctx, exportTook, out) },
	} {
		// A restart resets the peak memory and empties the caches.
		b.node.stop()
		if b.node, err = StartNodeIn(ctx, o.Binary, n.dir, o.Host, append([]string{"--routing.private_webhooks"}, o.ServeArgs...)...); err != nil {
			return err
		}
		err = measure()
		b.node.stop()
		if err != nil {
			return err
		}
	}
	return nil
}

// fill writes rows such as a windowed query produces to the topic and to the CSV file.
func (b *backlog) fill(ctx context.Context, partitions int32) error {
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: b.node.Info.Kafka})
	if err != nil {
		return err
	}
	defer log.Close()
	if err := log.EnsureTopics(ctx, eventlog.TopicSpec{Name: sinkTopic, Partitions: partitions}); err != nil {
		return err
	}
	appender, err := log.NewAppender(eventlog.AppenderOptions{Linger: 10 * time.Millisecond})
	if err != nil {
		return err
	}
	defer appender.Close()
	file, err := os.Create(b.csv)
	if err != nil {
		return err
	}
	defer file.Close()
	csv := bufio.NewWriter(file)
	var failure atomic.Pointer[error]
	done := func(_ *eventlog.Record, err error) {
		if err != nil {
			failure.CompareAndSwap(nil, &err)
		}
	}
	const devices = 1000
	rng, first := rand.New(rand.NewPCG(1, 1)), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := 0; i < b.rows && failure.Load() == nil && ctx.Err() == nil; i++ {
		id := fmt.Sprintf("device-%04d", i%devices)
		end := first.Add(time.Duration(i/devices) * time.Minute).Format("2006-01-02T15:04:05.0000000Z")
		avg, n := 20+5*rng.NormFloat64(), 1+rng.IntN(60)
		peak := float64(int(avg*10)+rng.IntN(30)) / 10
		fmt.Fprintf(csv, "%s,%s,%v,%v,%d\n", id, end, avg, peak, n)
		value := fmt.Appendf(nil, `{"deviceId":%q,"time":%q,"avg":%v,"max":%v,"n":%d}`, id, end, avg, peak, n)
		appender.Append(ctx, &eventlog.Record{Topic: sinkTopic, Partition: eventlog.Partition([]byte(id), partitions), Key: []byte(id), Value: value}, done)
	}
	err = cmp.Or(appender.Flush(ctx), ctx.Err(), csv.Flush())
	if failed := failure.Load(); failed != nil {
		err = *failed
	}
	return err
}

// deliver applies a sink, and returns how long it takes until complete reports true. It deletes
// the sink afterwards.
func (b *backlog) deliver(ctx context.Context, d definition.Sink, complete func() (bool, error)) (time.Duration, error) {
	if d.Topic = sinkTopic; d.Format != definition.FormatJSON {
		d.Columns = sinkColumns
	}
	body, err := json.Marshal(d)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute+time.Duration(b.rows)*100*time.Microsecond)
	defer cancel()
	start := time.Now()
	if err := b.node.Call(ctx, http.MethodPut, "/sinks/"+d.Name, body, nil); err != nil {
		return 0, err
	}
	for pause.For(ctx, 20*time.Millisecond) {
		done, err := complete()
		if err = cmp.Or(err, b.node.Failure()); err != nil {
			return 0, err
		}
		if done {
			took := time.Since(start)
			return took, b.node.Call(ctx, http.MethodDelete, "/sinks/"+d.Name, nil, nil)
		}
	}
	return 0, fmt.Errorf("sink %s did not deliver %d rows: %w", d.Name, b.rows, ctx.Err())
}

// report prints the result of a sink beside that of the tool with which the sink is compared.
func (b *backlog) report(out io.Writer, sink string, took time.Duration, peer string, peerTook time.Duration) {
	fmt.Fprintf(out, "BenchmarkSinks/%s/rows=%d\t1\t%.0f rows/s\n", peer, b.rows, float64(b.rows)/peerTook.Seconds())
	b.reportSink(out, sink, took, peer, peerTook)
}

// reportSink prints the result of a sink, with its speed as a multiple of a peer's speed.
func (b *backlog) reportSink(out io.Writer, sink string, took time.Duration, peer string, peerTook time.Duration) {
	rows := float64(b.rows)
	peak := statusField(fmt.Sprintf("/proc/%d/status", b.node.PID()), "VmHWM:")
	fmt.Fprintf(out, "BenchmarkSinks/%s/rows=%d\t1\t%.0f rows/s\t%.2f x-%s\t%.0f node-cpu-ns/row\t%.0f node-peak-MiB\n",
		sink, b.rows, rows/took.Seconds(), peerTook.Seconds()/took.Seconds(), peer, float64(b.node.CPU())/rows, float64(peak)/(1<<20))
}

// intoPostgres loads the rows with psql's \copy and with a sink, and checks that the tables are equal.
func (b *backlog) intoPostgres(ctx context.Context, database *pgserver.Server, out io.Writer) error {
	_, err := database.Query(ctx, `DROP SCHEMA public CASCADE; CREATE SCHEMA public;
		CREATE TABLE by_psql ("deviceId" text, time timestamptz, avg double precision, max double precision, n bigint); CHECKPOINT`)
	if err != nil {
		return err
	}
	file, err := os.Open(b.csv)
	if err != nil {
		return err
	}
	defer file.Close()
	psql := database.Command(ctx, "psql", "--no-psqlrc", "--command", `\copy by_psql FROM pstdin CSV`)
	psql.Stdin = file
	start := time.Now()
	if output, err := psql.CombinedOutput(); err != nil {
		return fmt.Errorf("psql failed: %w: %s", err, output)
	}
	psqlTook := time.Since(start)

	conn, err := database.Connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if err := conn.Exec(ctx, "CHECKPOINT").Close(); err != nil {
		return err
	}
	took, err := b.deliver(ctx, definition.Sink{Name: "postgres", Postgres: database.URL(), Table: "by_sink"}, func() (bool, error) {
		// The query fails until the sink has created the table. Counting the rows would be too slow.
		results, err := conn.Exec(ctx, "SELECT sum(row_count) FROM gemello_sink_positions").ReadAll()
		if conn.IsClosed() {
			return false, err
		}
		return err == nil && string(results[0].Rows[0][0]) == strconv.Itoa(b.rows), nil
	})
	if err != nil {
		return err
	}
	const checksum = "(SELECT count(*), sum(hashtextextended(t::text, 0)) FROM %s t)"
	sums, err := database.Query(ctx, fmt.Sprintf(checksum+" UNION "+checksum, "by_psql", "by_sink"))
	if err != nil {
		return err
	}
	if len(sums) != 1 {
		return fmt.Errorf("the tables of psql and of the sink differ; their counts and checksums are %v", sums)
	}
	b.postgresTook = took
	b.report(out, "postgres", took, "psql", psqlTook)
	return nil
}
