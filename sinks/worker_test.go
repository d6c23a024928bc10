package sinks_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// numbered returns the rows from up to, but not including, to for one partition.
func numbered(partition int32, from, to int) (records []sinks.Record) {
	for n := from; n < to; n++ {
		records = append(records, sinks.Record{Partition: partition, Value: fmt.Appendf(nil, `{"n":%d}`, n)})
	}
	return records
}

// awaitRows waits until the destination has exactly the given rows, in any order.
func awaitRows(t *testing.T, m *memory, want ...int) {
	t.Helper()
	sinktest.Eventually(t, func() error {
		if got := m.delivered(); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			return fmt.Errorf("the rows %v have arrived, want %v", got, want)
		}
		return nil
	})
}

// client returns a Kafka client of the log, as another program would have.
func client(t *testing.T, env sinktest.Env, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(env.Server.Addr()), kgo.Dialer(env.Server.Dial), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// onBothLogs runs a test with a log in the worker's process, and with a log behind Kafka's protocol.
func onBothLogs(t *testing.T, test func(*testing.T, sinktest.Env)) {
	t.Parallel()
	for _, remote := range []bool{false, true} {
		t.Run(fmt.Sprintf("remote=%t", remote), func(t *testing.T) {
			t.Parallel()
			env := sinktest.NewEnv(t)
			if remote {
				var err error
				env.Log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{env.Server.Addr()}, DialContext: env.Server.Dial})
				must(t, err)
				t.Cleanup(env.Log.Close)
			}
			test(t, env)
		})
	}
}

func TestOnlyCommittedRecordsAreDelivered(t *testing.T) {
	onBothLogs(t, func(t *testing.T, env sinktest.Env) {
		m := &memory{resumes: true}
		w := sinktest.Start(t, env.Options(m))
		producer := client(t, env, kgo.TransactionalID("other"))
		for n, commit := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
			must(t, producer.BeginTransaction())
			must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: env.Topic, Value: fmt.Appendf(nil, `{"n":%d}`, n)}).FirstErr())
			must(t, producer.EndTransaction(t.Context(), commit))
		}
		env.Commit(t, numbered(0, 4, 5)...)
		awaitRows(t, m, 0, 2, 4)
		w.Await(t, "no lag", func(s sinks.Status) bool { return s.Lag == 0 && s.Oldest.IsZero() && s.Delivered == 3 })
	})
}

func TestWorkerFollowsItsTopic(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	onBothLogs(t, func(t *testing.T, env sinktest.Env) {
		// Another sink keeps alive what the readers of a log share, which may remember the old topic.
		sinktest.Start(t, env.ForHub(t, "other").Options(&memory{}))
		env.Topic = "later"
		create := func() { must(t, env.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: env.Topic, Partitions: 1})) }
		waiting := func(s sinks.Status) bool {
			return s.State == sinks.StateWaiting && strings.Contains(s.Cause, "topic later does not exist")
		}
		m := &memory{resumes: true}
		w := sinktest.Start(t, env.Options(m))
		w.Await(t, "the missing topic", waiting)
		create()
		env.Commit(t, numbered(0, 0, 2)...)
		awaitRows(t, m, 0, 1)

		added, err := kadm.NewClient(client(t, env)).UpdatePartitions(t.Context(), 2, env.Topic)
		must(t, errors.Join(err, added.Error()))
		must(t, client(t, env).ProduceSync(t.Context(), &kgo.Record{Topic: env.Topic, Partition: 1, Value: []byte(`{"n":2}`)}).FirstErr())
		awaitRows(t, m, 0, 1, 2)

		must(t, env.Log.DeleteTopics(t.Context(), env.Topic))
		w.Await(t, "the deleted topic", waiting)
		create()
		env.Commit(t, numbered(0, 3, 8)...)
		awaitRows(t, m, 0, 1, 2, 3, 4, 5, 6, 7)
		w.AwaitIdle(t)
		env.Commit(t, numbered(0, 8, 9)...)
		awaitRows(t, m, 0, 1, 2, 3, 4, 5, 6, 7, 8)

		// The worker need not see the topic missing to notice that it is another topic.
		must(t, env.Log.DeleteTopics(t.Context(), env.Topic))
		create()
		env.Commit(t, numbered(0, 9, 10)...)
		awaitRows(t, m, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
		w.AwaitIdle(t)
		env.Commit(t, numbered(0, 10, 11)...)
		awaitRows(t, m, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10)
	})
}

func TestRetentionNeverPassesASinkSilently(t *testing.T) {
	t.Parallel()
	log := sinktest.NewEnv(t)
	for _, name := range []string{"paused", "closed", "failing", "stopped"} {
		t.Run(name, func(t *testing.T) {
			env := log.ForHub(t, name)
			m := &memory{resumes: name == "closed"}
			o := env.Options(m)
			o.Meters = sinks.NewMetrics(prometheus.NewRegistry()).Of(o.Name)
			o.Mine = func(p int32) bool { return p == 0 }
			env.Commit(t, numbered(0, 0, 1)...) // offset 0, and a marker at offset 1
			w := sinktest.Start(t, o)
			sinktest.Eventually(t, func() error {
				m.mu.Lock()
				defer m.mu.Unlock()
				for _, at := range m.positions {
					if at == 2 {
						return nil
					}
				}
				return errors.New("the marker was not passed")
			})
			switch name {
			case "paused":
				w.Stop()
				o.Paused = true
				w = sinktest.Start(t, o)
			case "stopped":
				w.Stop()
			default:
				m.setDown(true)
			}
			env.Commit(t, numbered(0, 1, 6)...) // offsets 2 to 6
			var before kadm.Offsets
			before.AddOffset(env.Topic, 0, 5, -1)
			deleted, err := kadm.NewClient(client(t, env)).DeleteRecords(t.Context(), before)
			must(t, errors.Join(err, deleted.Error()))
			if name == "stopped" {
				w = sinktest.Start(t, o)
			}
			w.Await(t, "the loss", func(s sinks.Status) bool { return s.Lost == 3 && !s.LostAt.IsZero() })
			m.setDown(false)
			w.SetPaused(false)
			awaitRows(t, m, 0, 4, 5)
			if s := w.AwaitIdle(t); s.Lost != 3 || testutil.ToFloat64(o.Meters.Lost) != 3 {
				t.Errorf("the status is %+v, and the metric is %v", s, testutil.ToFloat64(o.Meters.Lost))
			}
		})
	}
}

func TestWhereASinkBegins(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	env.Commit(t, numbered(0, 0, 2)...)
	var now sinks.Start
	sinktest.Eventually(t, func() (err error) {
		if now, err = sinks.StartNow(t.Context(), env.Log, env.Topic); err == nil && now.Offsets[0] == 0 {
			return errors.New("the rows are not readable yet")
		}
		return err
	})
	early, err := sinks.StartAt(t.Context(), env.Log, env.Topic, time.Unix(1, 0))
	must(t, err)
	env.Commit(t, numbered(0, 2, 3)...)
	// Each case is a new sink that finds the offsets of its predecessor in the group.
	for i, c := range []struct {
		start sinks.Start
		want  []int
	}{{now, []int{2}}, {early, []int{0, 1, 2}}, {sinks.Start{TopicID: [16]byte{1}, Offsets: now.Offsets}, []int{0, 1, 2}}} {
		m := &memory{}
		o := env.Options(m)
		o.ID, o.Start = fmt.Sprint("id", i), c.start
		w := sinktest.Start(t, o)
		awaitRows(t, m, c.want...)
		w.Stop()
		committed, err := env.Log.OffsetsWithMetadata(t.Context(), "hub.sink.test", env.Topic)
		if want := fmt.Sprintf("sink/2 %x %s 0 ", now.TopicID, o.ID); err != nil || !strings.HasPrefix(committed[0].Metadata, want) {
			t.Errorf("the group has %v, %v; want metadata that begins with %q", committed, err, want)
		}
	}
}

func TestAPausedSinkReportsItsLag(t *testing.T) {
	t.Parallel()
	env, m := sinktest.NewEnv(t), &memory{}
	o := env.Options(m)
	o.Paused = true
	w := sinktest.Start(t, o)
	env.Commit(t, numbered(0, 0, 1)...)
	env.Commit(t, numbered(1, 1, 3)...)
	w.Await(t, "the lag", func(s sinks.Status) bool { return s.State == sinks.StatePaused && s.Lag == 3 && s.Delivered == 0 })
	w.SetPaused(false)
	awaitRows(t, m, 0, 1, 2)
}

func TestAFailingPartitionHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	var writing atomic.Int32
	m := &memory{limits: sinks.Limits{Concurrency: 1, Records: 3, Bytes: 15}, before: func(p sinks.Partition, b sinks.Batch) error {
		defer writing.Add(-1)
		if writing.Add(1) > 1 || len(b.Records) > 2 { // each value has 7 bytes
			t.Errorf("the limits are exceeded by %+v", b)
		}
		if p.Number == 0 {
			return errDown
		}
		return nil
	}}
	w := sinktest.Start(t, env.Options(m))
	env.Commit(t, numbered(0, 0, 3)...)
	w.Await(t, "the failure", func(s sinks.Status) bool { return s.State == sinks.StateRetrying && !s.Since.IsZero() })
	env.Commit(t, numbered(1, 3, 8)...)
	awaitRows(t, m, 3, 4, 5, 6, 7)
}

func TestRetryAfterHoldsAllPartitions(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	var writes atomic.Int32
	m := &memory{limits: sinks.Limits{Concurrency: 1}, before: func(sinks.Partition, sinks.Batch) error {
		writes.Add(1)
		return sinks.RetryAfter(errDown, time.Hour)
	}}
	o := env.Options(m)
	o.MaxWait = time.Microsecond
	w := sinktest.Start(t, o)
	env.Commit(t, numbered(0, 0, 1)...)
	w.Await(t, "the failure", func(s sinks.Status) bool { return s.Cause == errDown.Error() })
	env.Commit(t, numbered(1, 1, 2)...)
	w.Await(t, "the lag", func(s sinks.Status) bool { return s.Lag == 2 })
	if w.Stop(); writes.Load() != 1 {
		t.Errorf("%d writes, want 1", writes.Load())
	}
}

func TestABatchBecomesDeadLettersAfterItsLastAttempt(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	var attempts atomic.Int32
	m := &memory{limits: sinks.Limits{Attempts: 3, Records: 2}, before: func(_ sinks.Partition, b sinks.Batch) error {
		if len(b.Records) > 0 && b.From == 0 {
			attempts.Add(1)
			return errDown
		}
		return nil
	}}
	env.Commit(t, numbered(0, 0, 4)...)
	sinktest.Start(t, env.Options(m))
	awaitRows(t, m, 2, 3)
	if letters := env.DeadLetters(t); attempts.Load() != 3 || len(letters) != 2 || letters[1].Detail != errDown.Error() {
		t.Errorf("%d attempts, and the dead letters %+v", attempts.Load(), letters)
	}
}

// Under random bad rows and failures, each row is delivered once or is a dead letter once.
func TestEveryRowIsAccountedFor(t *testing.T) {
	t.Parallel()
	log := sinktest.NewEnv(t)
	for seed := range uint64(4) {
		env, rng := log.ForHub(t, fmt.Sprint("hub", seed)), rand.New(rand.NewPCG(seed, 0))
		records, good := numbered(0, 0, 200), []int{}
		for n := range records {
			if rng.IntN(15) == 0 {
				records[n].Value = []byte("bad")
			} else {
				good = append(good, n)
			}
		}
		env.Commit(t, records...)
		m := &memory{resumes: true, flushes: seed%2 == 1, limits: sinks.Limits{Records: 1 + rng.IntN(64)}}
		failures := 10
		m.before = func(sinks.Partition, sinks.Batch) error { // only partition 0 writes
			if failures > 0 && rng.IntN(8) == 0 {
				failures--
				return errDown
			}
			return nil
		}
		w := sinktest.Start(t, env.Options(m))
		awaitRows(t, m, good...)
		bad := len(records) - len(good)
		w.Await(t, fmt.Sprintf("the counts of seed %d", seed), func(s sinks.Status) bool {
			return s.Lag == 0 && s.Delivered == int64(len(good)) && s.DeadLetters == int64(bad)
		})
		if letters := env.DeadLetters(t); len(letters) != bad {
			t.Errorf("seed %d: %d dead letters, want %d", seed, len(letters), bad)
		}
		w.Stop()
	}
}

func TestDeadLetterRow(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	huge := []byte(strings.Repeat("\x00", 400_000))
	env.Commit(t, sinks.Record{Key: []byte("d1"), Value: []byte("\xff")}, sinks.Record{Key: huge, Value: huge})
	sinktest.Start(t, env.Options(&memory{})).Await(t, "both dead letters", func(s sinks.Status) bool { return s.DeadLetters == 2 })
	first, err := env.Log.FirstMatch(t.Context(), env.DeadLetterTopic(), 0, 0, 1, func(*sinks.Record) bool { return true })
	const want = `{"reason":"sink","detail":"the row has no number","sink":"test","source":"hub_rows","partition":0,"offset":0,"key":"d1","payloadBase64":"/w==","payloadSize":1}`
	if err != nil || string(first.Key) != "d1" || string(first.Value) != want {
		t.Errorf("got %+v, %v", first, err)
	}
}

func TestSinksOnTheDeadLetterTopicComeToRest(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	env.Topic = env.DeadLetterTopic()
	env.Commit(t, sinks.Record{Value: []byte(`{"reason":"malformed"}`)})
	var workers []sinktest.Running
	for _, name := range []string{"a", "b"} {
		o := env.Options(&memory{}) // which rejects every dead letter
		o.Name, o.Group = name, sinks.Group(env.Hub, name)
		workers = append(workers, sinktest.Start(t, o))
	}
	// Each sink rejects the first row, and skips the other sink's dead letter about that row.
	for _, w := range workers {
		w.Await(t, "the end", func(s sinks.Status) bool { return s.Lag == 0 && s.DeadLetters == 1 && s.Skipped == 1 })
	}
	if letters := env.DeadLetters(t); len(letters) != 3 {
		t.Errorf("the dead letters are %+v, want 3", letters)
	}
}

// discard accepts everything, and closes done when it has received the expected records.
type discard struct {
	left atomic.Int64
	done chan struct{}
}

func (d *discard) Limits() sinks.Limits        { return sinks.Limits{Records: 10_000, Bytes: 4 << 20} }
func (d *discard) Check(context.Context) error { return nil }
func (d *discard) Close()                      {}

func (d *discard) Open(context.Context, sinks.Partition) (sinks.Writer, error) { return d, nil }

func (d *discard) Write(_ context.Context, b sinks.Batch) error {
	if len(b.Records) > 0 && d.left.Add(-int64(len(b.Records))) == 0 {
		close(d.done)
	}
	return nil
}

// BenchmarkWorker measures how fast the worker alone passes a backlog to a sink.
func BenchmarkWorker(b *testing.B) {
	const rows, perCommit = 1_000_000, 50_000
	for _, partitions := range []int32{1, 16} {
		b.Run(fmt.Sprint("partitions=", partitions), func(b *testing.B) {
			env := sinktest.NewEnv(b)
			env.Topic = "backlog"
			must(b, env.Log.EnsureTopics(b.Context(), eventlog.TopicSpec{Name: env.Topic, Partitions: partitions}))
			for n := 0; n < rows; n += perCommit {
				records := make([]sinks.Record, perCommit)
				for i := range records {
					value := fmt.Appendf(nil, `{"deviceId":"device-%d","n":%d,"avgTemperature":21.5,"windowEnd":"2030-01-02T03:04:05.0000000Z"}`, i, n+i)
					records[i] = sinks.Record{Partition: int32(i) % partitions, Key: value[13:22], Value: value}
				}
				env.Commit(b, records...)
			}
			run := 0
			for b.Loop() {
				d := &discard{done: make(chan struct{})}
				d.left.Store(rows)
				o := env.Options(d)
				run++
				o.ID = fmt.Sprint(run)
				w := sinktest.Start(b, o)
				<-d.done
				w.Stop()
			}
			b.ReportMetric(float64(rows*b.N)/b.Elapsed().Seconds(), "rows/s")
		})
	}
}

func TestALagThatWasNotMeasuredIsNotKnown(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	o := env.Options(&memory{})
	o.Paused = true
	w := sinktest.Start(t, o)
	w.Await(t, "a lag of zero", func(s sinks.Status) bool { return s.Partitions > 0 && s.Measured == s.Partitions && s.Lag == 0 })
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	sinktest.Eventually(t, func() error { // the worker also measures by itself
		if s := w.Status(ended); s.Measured != 0 {
			return fmt.Errorf("a failed measurement reports the lag %d for %d partitions", s.Lag, s.Measured)
		}
		return nil
	})
}
