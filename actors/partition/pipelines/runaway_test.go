package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// unluckyEngine has one function, which returns its argument. For 13 it throws or runs away.
type unluckyEngine struct {
	t        *testing.T
	throws   bool
	runaways int
}

func (*unluckyEngine) Check(*sql.UserFunction, time.Duration) error { return nil }

func (e *unluckyEngine) Run(c *sql.UserCall, limit time.Duration) (windows.Value, time.Duration, error) {
	switch {
	case c.Args[0].Bigint() != 13:
		return c.Args[0], 0, nil
	case e.throws:
		return windows.Value{}, 0, errSkipped
	case limit == 0:
		e.t.Fatal("a replay calls the function that never returns")
	}
	e.runaways++
	return windows.Value{}, limit, &sql.Runaway{Reason: "exceeded the time limit"}
}

// resume does what a host does after "pipeline resume": it feeds the lane until it has caught up.
func resume(r *rig) {
	duty := FullDuty()
	duty.Resumes = 1
	r.core.Direct(map[Run]*Duty{{Name: "p"}: &duty})
	r.change()
	catchUp(r)
	r.flush()
}

// After suspending and resuming, the outputs are those of a function that throws on the same input.
func TestARunawayFunctionSuspendsItsPipelineAndBecomesADeadLetter(t *testing.T) {
	const window = " FROM s GROUP BY deviceId, Tumbling(second, 10)"
	for name, c := range map[string]struct {
		query      string
		ticks      bool
		partitions int32
	}{
		"in a projection":            {query: "SELECT udf.f(v) AS v INTO o FROM s"},
		"in an argument":             {query: "SELECT deviceId, SUM(udf.f(v)) AS v INTO o" + window},
		"after another query":        {query: "SELECT v INTO first FROM s; SELECT deviceId, SUM(udf.f(v)) AS v INTO o" + window},
		"in a window, at a record":   {query: "SELECT deviceId, udf.f(MIN(v)) AS v INTO o" + window},
		"in a window, at a tick":     {query: "SELECT deviceId, udf.f(MIN(v)) AS v INTO o" + window, ticks: true},
		"in rows that are exchanged": {query: "SELECT LAG(udf.f(v)) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v INTO o FROM s", partitions: 2},
		"in one of two senders": {partitions: 2, query: `SELECT udf.f(v) AS v INTO first FROM s;
			SELECT LAG(v) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v INTO o FROM s`},
	} {
		run := func(e *unluckyEngine, end ending) (outputs []string) {
			r := newRig(t, Options{Source: "s", Functions: e, SinglePartition: c.partitions == 0, Partitions: max(c.partitions, 1), Shuffles: []string{"shuffle"}, ShufflePartitions: 2}, 0)
			r.sent = func(o partition.Output) { outputs = append(outputs, describeOutput(t, o)...) }
			r.plans([]Definition{
				{Name: "a", Query: "SELECT v INTO before FROM s", Early: windows.Hour},
				{Name: "p", Query: c.query, Early: windows.Hour, Functions: spec.FunctionsOf(map[string]string{"f": "x => x"})},
				{Name: "z", Query: "SELECT COUNT(*) AS n INTO after" + window, Early: windows.Hour},
			}, nil)
			for v := range 40 {
				at := partitiontest.Base + windows.Tick(v+1)*windows.Second
				if c.ticks && v%10 == 0 {
					r.tick(at - windows.Millisecond)
				}
				r.apply(partition.Record{Offset: int64(v), Arrival: at, Key: fmt.Append(nil, v%5), Value: fmt.Appendf(nil, `{"deviceId":"%d","site":"x","v":%d}`, v%5, v)})
				if v%7 == 0 {
					r.flush()
				}
				if v == 25 && !e.throws {
					r.commit()
					r.crash(end)
					cause := r.core.Behind()["p"].Suspended
					if !strings.Contains(cause, "udf.f exceeded the time limit") || !slices.ContainsFunc(r.journal, func(e partition.Entry) bool { return e.Kind == partition.EntrySuspend }) {
						t.Errorf("%s: the pipeline is not suspended by the journal: %q", name, cause)
					}
					if slices.ContainsFunc(outputs, func(o string) bool { return strings.HasPrefix(o, "dead") }) {
						t.Errorf("%s: there is a dead letter before resuming", name)
					}
					resume(r)
					r.crash(end)
				}
			}
			r.tick(partitiontest.Base + windows.Hour)
			r.commit()
			slices.Sort(outputs)
			return outputs
		}
		want := run(&unluckyEngine{t: t, throws: true}, kept)
		if !slices.Contains(want, "dead") {
			t.Fatalf("%s: no dead letter in %q", name, want)
		}
		for _, end := range []ending{kept, lost} {
			e := &unluckyEngine{t: t}
			if got := run(e, end); !slices.Equal(got, want) || e.runaways != 1 {
				t.Errorf("%s, ending %d: %d runaways\n got %q\nwant %q", name, end, e.runaways, got, want)
			}
		}
	}
}

// describeOutput returns a line for each row of an output, without what depends on commits.
func describeOutput(t *testing.T, o partition.Output) (lines []string) {
	switch o.Topic {
	case "dead":
		return []string{o.Topic}
	case "shuffle":
		var s shuffled
		var row stage.Row
		err := s.decode(o.Value)
		for rest := s.partial; err == nil && s.kind == shuffleRows && len(rest) > 0; {
			rest, err = rowstore.DecodeRow(rest, &row)
			lines = append(lines, fmt.Sprint("row ", row.Offset))
		}
		if err != nil {
			t.Fatal(err)
		}
		return lines
	}
	return []string{o.Topic + " " + string(o.Value)}
}
