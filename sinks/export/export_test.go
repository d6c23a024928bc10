package export

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestExport(t *testing.T) {
	env := sinktest.NewEnv(t)
	start := time.Now().Truncate(time.Second).Add(-time.Hour)
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	record := func(partition int32, at int, value string) eventlog.Record {
		return eventlog.Record{Partition: partition, Timestamp: second(at), Value: []byte(value)}
	}
	env.Commit(t, record(0, 1, `{"n":1}`), record(0, 4, `{"n":4,"late":"é"}`), record(1, 2, `{"n":2}`), record(1, 3, `{"n":"three"}`))
	env.Commit(t, record(1, 5, `{"n":5}`), record(1, 0, `{"n":0}`), eventlog.Record{Key: []byte("deleted"), Timestamp: second(6)})

	for name, c := range map[string]struct {
		Request
		want string
		rows int64
	}{
		"merged by time": {Request{Format: encode.JSONL}, `{"n":1} {"n":2} {"n":"three"} {"n":4,"late":"é"} {"n":5} {"n":0}`, 6},
		"all columns":    {Request{Format: encode.CSV, Columns: []rows.Column{{Name: "q"}}}, "\uFEFFq,n,late ,1, ,2, ,three, ,4,é ,5, ,0,", 6},
		"time range":     {Request{Format: encode.CSV, From: second(2), To: second(4)}, "\uFEFFn 2 three", 2},
		"out of order":   {Request{Format: encode.JSONL, To: second(1)}, `{"n":0}`, 1},
		"empty range":    {Request{Format: encode.CSV, From: second(100), Columns: []rows.Column{{Name: "n"}}}, "\uFEFFn", 0},
		"condition":      {Request{Format: encode.CSV, Accept: func(r *eventlog.Record) bool { return r.Partition == 0 }}, "\uFEFFn,late 1, 4,é", 2},
	} {
		var out bytes.Buffer
		c.Topic = env.Topic
		count, err := Write(t.Context(), env.Log, c.Request, &out)
		if got := strings.Join(strings.Fields(out.String()), " "); got != c.want || count != c.rows || err != nil {
			t.Errorf("%s: %d rows %q, %v; want %q", name, count, got, err, c.want)
		}
	}
}

func TestProgressRisesAndLaterRowsAreLeftOut(t *testing.T) {
	env := sinktest.NewEnv(t)
	records := make([]eventlog.Record, 3*progressRecords)
	for n := range records {
		records[n] = eventlog.Record{Partition: int32(n % 2), Value: fmt.Appendf(nil, `{"n":%d}`, n)}
	}
	env.Commit(t, records...)
	var reports []float64
	r := Request{Topic: env.Topic, Format: encode.Parquet, Progress: func(done float64) error {
		reports = append(reports, done)
		env.Commit(t, eventlog.Record{Value: []byte(`{"unsurveyed":1}`)})
		return nil
	}}
	count, err := Write(t.Context(), env.Log, r, io.Discard)
	if count != int64(len(records)) || err != nil {
		t.Fatalf("%d rows, %v", count, err)
	}
	if len(reports) != 8 || !slices.IsSorted(reports) || reports[0] != 0 || reports[7] != 1 {
		t.Errorf("progress %v", reports)
	}

	r.Progress = func(done float64) error {
		if done > 0 {
			return env.Log.DeleteTopics(t.Context(), env.Topic)
		}
		return nil
	}
	if _, err := Write(t.Context(), env.Log, r, io.Discard); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("the topic was deleted during the export: %v", err)
	}
}
