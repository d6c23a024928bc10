package sinksim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/dev/pgserver"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/definition"
)

const (
	// maxRounds keeps a run shorter than the hour after which cloud-to-device messages expire.
	maxRounds  = 500
	maxNodes   = 9
	partitions = 6
)

// run is the state of one call of Run.
type run struct {
	o        verify.Options
	hub      *simhub.Hub
	database *pgserver.Server
	kafka    *otherKafka
	log      *eventlog.Log
	feeder   *feeder
	devices  []testDevice
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Rounds, Seed,
// Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	if o.Rounds = cmp.Or(o.Rounds, 20); o.Rounds < 0 || o.Rounds > maxRounds {
		return nil, fmt.Errorf("%w: cannot run %d rounds with --sinks; use 1 to %d", verify.ErrOptions, o.Rounds, maxRounds)
	}
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: cannot run %d nodes with --sinks; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	}
	start := time.Now()
	r := &run{o: o, hub: simhub.New(o)}
	var err error
	if r.database, err = startDatabase(ctx, "--sinks"); err != nil {
		return nil, err
	}
	defer r.database.Close()
	if r.kafka, err = startOtherKafka(ctx, &r.o); err != nil {
		return nil, err
	}
	defer r.kafka.close()
	defer r.hub.Close()
	flags := []string{"--archive.dir", r.archive(), "--routing.private_webhooks", "--log.partitions", strconv.Itoa(partitions), "--commit.interval", "100ms"}
	if err := r.hub.Start(ctx, nodes, flags...); err != nil {
		return nil, err
	}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: r.hub.Seeds}); err != nil {
		return nil, err
	}
	defer r.log.Close()
	if err := r.setUp(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	if r.feeder, err = newFeeder(r.log, r.topic("input"), r.devices, o.Seed); err != nil {
		return nil, err
	}
	defer r.feeder.appender.Close()

	// Round 0 has no incident, so that the first incident finds all sinks at work.
	rounds := append([]incident{{}}, plan(o.Rounds, nodes, rand.New(rand.NewPCG(o.Seed, 1)))...)
	for number, i := range rounds {
		if err := r.round(ctx, number, i); err != nil {
			return nil, fmt.Errorf("round %d (%s) failed: %w", number, i, err)
		}
	}
	v := &Verdict{Rounds: o.Rounds, Nodes: nodes}
	err = r.judge(ctx, v)
	v.Elapsed = time.Since(start)
	return v, err
}

func startDatabase(ctx context.Context, flag string) (*pgserver.Server, error) {
	database, err := pgserver.New(ctx, pgserver.Options{})
	if errors.Is(err, pgserver.ErrNotInstalled) {
		err = fmt.Errorf("%w: %s starts its own database, but %w", verify.ErrOptions, flag, err)
	}
	return database, err
}

func (r *run) archive() string { return filepath.Join(r.o.Dir, "archive") }

// topic returns the name of one of the test's topics. Kafka treats "_" and "." as the same
// character, so HUB_twins would collide with the hub's own topic HUB.twins.
func (r *run) topic(name string) string { return r.hub.Name + "_test_" + name }

// createTable creates the table of the sink "table". It has no unique index, which would hide
// duplicates. The trigger keeps each transaction open for a while, so that incidents hit one.
const createTable = `
CREATE TABLE all_rows (id bigint, round integer, deviceid text, v double precision, note text);
CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.02); RETURN NULL; END';
CREATE TRIGGER linger AFTER INSERT ON all_rows EXECUTE FUNCTION linger()`

func (r *run) setUp(ctx context.Context) (err error) {
	if _, err := r.database.Query(ctx, createTable); err != nil {
		return err
	}
	if r.devices, err = r.createDevices(ctx, deviceCount(r.o.Rounds)); err != nil {
		return err
	}
	for _, name := range []string{"input", "rows", "twins", "commands"} {
		if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: r.topic(name), Partitions: partitions}); err != nil {
			return err
		}
	}
	for name, columns := range map[string]string{"rows": "id, [round], deviceId, v, note", "twins": "deviceId, desired", "commands": "deviceId, message, messageId"} {
		query := fmt.Sprintf("SELECT %s INTO %s FROM %s WHERE target = '%s'", columns, r.topic(name), r.topic("input"), name)
		if err := r.hub.Call(ctx, http.MethodPut, "/pipelines/"+name, nil, map[string]string{"name": name, "query": query}, nil); err != nil {
			return err
		}
	}
	const columns = "id:bigint,round:bigint"
	for _, d := range []definition.Sink{
		{Name: "table", Topic: r.topic("rows"), Postgres: r.database.URL(), Table: "all_rows"},
		{Name: "latest", Topic: r.topic("rows"), Postgres: r.database.URL(), Table: "latest_rows", Key: []string{"deviceId"}, Columns: columns},
		{Name: "parquet", Topic: r.topic("rows"), Files: "parquet", Format: "parquet", Every: "1s", Columns: columns},
		{Name: "jsonl", Topic: r.topic("rows"), Files: "jsonl", Format: "jsonl", Every: "1s"},
		r.kafka.sink(r.topic("rows")),
		{Name: "twins", Topic: r.topic("twins"), Action: "twin", MaxAge: "1h", Rate: "1000/s"},
		{Name: "commands", Topic: r.topic("commands"), Action: "command", MaxAge: "1h", Rate: "1000/s"},
	} {
		if err := r.hub.Call(ctx, http.MethodPut, "/sinks/"+d.Name, nil, d, nil); err != nil {
			return err
		}
	}
	return r.awaitSinks(ctx)
}

// round produces the records of one round while an incident happens. It ends when some of the
// records are in the table, so the next incident may hit sinks that are still recovering.
func (r *run) round(ctx context.Context, number int, i incident) error {
	start := time.Now()
	fed := make(chan error, 1)
	go func() { fed <- r.feeder.feed(ctx, number) }()
	err := r.inject(ctx, i)
	if err != nil {
		r.feeder.appender.Close() // the log may not come back
	}
	if err = cmp.Or(err, <-fed); err != nil {
		return err
	}
	err = r.await(ctx, func(ctx context.Context) error {
		found, err := r.database.Query(ctx, "SELECT 1 FROM all_rows WHERE round = "+strconv.Itoa(number)+" LIMIT 1")
		if err == nil && len(found) == 0 {
			err = errors.New("no row of the round has reached PostgreSQL")
		}
		return err
	})
	if err == nil && number > 0 {
		fmt.Fprintf(r.o.Out, "round %d: %s (%s)\n", number, i, time.Since(start).Round(100*time.Millisecond))
	}
	return err
}

// await waits until check returns nil. It fails at once if a node has exited.
func (r *run) await(ctx context.Context, check func(context.Context) error) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		if err := r.hub.Failure(); err != nil {
			return false, err
		}
		return true, check(ctx)
	})
}
