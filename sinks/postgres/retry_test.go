package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

func recordsOf(partition int32, values ...string) (records []sinks.Record) {
	for _, value := range values {
		records = append(records, sinks.Record{Partition: partition, Value: []byte(value)})
	}
	return records
}

func (r *rig) await(query, want string) {
	r.Helper()
	sinktest.Eventually(r, func() error {
		if got := r.sql(query); got != want {
			return fmt.Errorf("%s: got %s, want %s", query, got, want)
		}
		return nil
	})
}

func TestAMissingPartitionIsReportedAndItsRowsCanBeRetried(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (at timestamptz, n int) PARTITION BY RANGE (at)",
		"CREATE TABLE january PARTITION OF t FOR VALUES FROM ('2026-01-01') TO ('2026-02-01')")
	env := sinktest.NewEnv(t)
	w := sinktest.Start(t, env.Options(r.sink()))
	sendMonth := func(month int) sinks.Status {
		var records []sinks.Record
		for n := range 30 {
			records = append(records, recordsOf(int32(n%2), fmt.Sprintf(`{"at":"2026-%02d-15T00:00:00Z","n":%d}`, month, n), `{"at":"1970-01-01T00:00:00Z"}`)...)
		}
		env.Commit(t, records...)
		return w.Await(t, "all rows", func(s sinks.Status) bool { return s.Delivered+s.DeadLetters == int64(60*month) && s.Lag == 0 })
	}
	if s := sendMonth(1); s.Rejections.IsRun() {
		t.Errorf("one wrong clock counts as a fault of the table: %+v", s)
	}
	if run := sendMonth(2).Rejections; !run.IsRun() || !strings.Contains(run.Typical().Cause, "no partition") || run.Typical().Remedy != "create the missing partition" {
		t.Errorf("the rejections are %+v", run)
	}
	w.Retry(t, definition.RetryCounts{Rejected: 90})
	r.sql("CREATE TABLE february PARTITION OF t FOR VALUES FROM ('2026-02-01') TO ('2026-03-01')")
	if s := w.Retry(t, definition.RetryCounts{Delivered: 30, Rejected: 60}); s.Rejections.IsRun() || s.DeadLetters != 60 {
		t.Errorf("the status is %+v", s)
	}
	w.Stop()
	o := env.Options(r.sink())
	o.ID = "restarted" // takes over the positions, and the dead letters with them
	sinktest.Start(t, o).Retry(t, definition.RetryCounts{Rejected: 60})
	r.expect("SELECT count(*), count(DISTINCT (at, n)) FROM t", "60|60")
	if letters := env.DeadLetters(t); len(letters) != 90 {
		t.Errorf("there are %d dead letters, want 90", len(letters))
	}
}

func TestARetriedRowReplacesOnlyOlderValues(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (k int PRIMARY KEY, a int CONSTRAINT small CHECK (a < 10), b int)")
	r.def.Key = []string{"k"}
	env := sinktest.NewEnv(t)
	env.Commit(t, recordsOf(0,
		`{"k":1,"a":1}`, `{"k":1,"a":11}`, // the dead letter is newer
		`{"k":2,"a":12}`, `{"K":2.0,"a":2}`, // the dead letter is older
		`{"k":3,"a":13,"b":13}`, `{"k":3,"a":3}`, // the newer row has only one of the columns
		`{"k":4,"a":14}`, `{"k":4,"a":24}`, `{"k":4,"a":"bad"}`, // all are dead letters
		`{"k":5,"a":15}`)...)
	env.Commit(t, recordsOf(1, `{"k":5,"a":5}`)...)
	w := sinktest.Start(t, env.Options(r.sink()))
	w.AwaitIdle(t)
	r.sql("ALTER TABLE t DROP CONSTRAINT small")
	w.Retry(t, definition.RetryCounts{Delivered: 4, Skipped: 2, Rejected: 1})
	r.expect("SELECT k, a, coalesce(b, 0) FROM t ORDER BY k", "1|11|0; 2|2|0; 3|3|13; 4|24|0; 5|5|0")
	r.expect("SELECT sink, partition, topic FROM gemello_sink_positions WHERE next_offset IS NULL AND row_count = 0 AND sink <> 'test/trail/0' ORDER BY sink",
		"test/rejected/0|0|1 2 4 6 7 8 9 ; test/retried/0|0|1 2 4 6 7 9 ")
}

func TestADeadLetterOfAnotherPartitionReplacesNoRetriedRow(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (k int PRIMARY KEY, a int CONSTRAINT small CHECK (a < 10) CONSTRAINT large CHECK (a < 100))")
	r.def.Key = []string{"k"}
	env := sinktest.NewEnv(t)
	env.Commit(t, recordsOf(0, `{"k":1,"a":11}`, `{"k":2,"a":102}`)...)
	env.Commit(t, recordsOf(1, `{"k":1,"a":"bad"}`, `{"k":2,"a":12}`)...)
	w := sinktest.Start(t, env.Options(r.sink()))
	w.AwaitIdle(t)
	r.sql("ALTER TABLE t DROP CONSTRAINT small")
	// The partitions retry side by side, so the older row of key 2 may be skipped in either round.
	for _, id := range []string{"first", "second"} {
		w.SetRetry(id)
		w.Await(t, "the retry", func(s sinks.Status) bool { return s.Retry.ID == id && s.Retry.Finished == 2 })
		r.expect("SELECT k, a FROM t ORDER BY k", "1|11; 2|12")
		r.sql("ALTER TABLE t DROP CONSTRAINT IF EXISTS large")
	}
}

func TestOnlyOneOfTwoWritersRetriesADeadLetter(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (n int)")
	r.open(r.sink(), 0).write(`{"n":0}`)
	writers := []testWriter{r.open(r.sink(), 0), r.open(r.sink(), 0)}
	for _, w := range writers { // the letter is one of a release that kept no marks
		if pending, err := w.Pending(t.Context(), []sinks.Letter{{Own: true}}); len(pending) != 1 {
			t.Fatal(pending, err)
		}
	}
	for i, want := range []error{nil, errOvertaken} {
		if _, err := writers[i].Retry(t.Context(), []*sinks.Record{{Value: []byte(`{"n":1}`)}}, nil); !errors.Is(err, want) {
			t.Errorf("writer %d got %v, want %v", i, err, want)
		}
	}
	r.expect("SELECT n FROM t", "0; 1")
}

func TestARetryYieldsToARowThatArrivesMeanwhile(t *testing.T) {
	r := newRig(t)
	r.def.Key = []string{"k"}
	const newer = `{"k":1,"v":"new"}`
	w, reads := r.open(r.sink(), 0), 0
	w.write(newer)
	outcomes, err := w.Retry(t.Context(), []*sinks.Record{{Value: []byte(`{"k":1,"v":"old"}`)}}, func(_ context.Context, visit func(*sinks.Record)) error {
		if reads++; reads == 2 {
			visit(&sinks.Record{Partition: 1, Timestamp: time.Unix(1, 0), Value: []byte(newer)})
		}
		return nil
	})
	if err != nil || !errors.Is(outcomes[0], sinks.ErrSkipped) {
		t.Error(outcomes, err)
	}
	r.expect("SELECT v FROM t", "new")
}

func TestARestoredDatabaseIsNoticedOnAQuietTopic(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (n int CONSTRAINT small CHECK (n < 4))")
	env := sinktest.NewEnv(t)
	o := env.Options(r.sink())
	o.VerifyEvery = 50 * time.Millisecond
	env.Commit(t, recordsOf(0, `{"n":1}`)...)
	w := sinktest.Start(t, o)
	w.AwaitIdle(t)
	r.await("SELECT count(next_offset), sum(row_count) FROM gemello_sink_positions", "2|1")
	r.sql("CREATE TABLE backup AS TABLE gemello_sink_positions")
	env.Commit(t, append(recordsOf(0, `{"n":2}`), recordsOf(1, `{"n":3}`, `{"n":4}`)...)...)
	const all = "SELECT n FROM t ORDER BY n"
	r.await(all, "1; 2; 3")

	r.sql("TRUNCATE gemello_sink_positions; INSERT INTO gemello_sink_positions TABLE backup; DELETE FROM t WHERE n > 1; ALTER TABLE t DROP CONSTRAINT small")
	r.await(all, "1; 2; 3; 4")
	w.Retry(t, definition.RetryCounts{}) // row 4 has a dead letter, but has arrived since

	r.sql("DROP TABLE gemello_sink_positions; DELETE FROM t") // a backup that is older than the sink
	r.await(all, "1; 2; 3; 4")

	r.sql("DELETE FROM gemello_sink_positions")
	r.await("SELECT count(next_offset) FROM gemello_sink_positions", "2")
	w.Await(t, "the warning", func(s sinks.Status) bool { return len(s.Warnings) == 1 && s.Lag == 0 })
	r.expect(all, "1; 2; 3; 4")
}
