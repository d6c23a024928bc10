package metrics

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
)

// The time of a core is shared out by what its pipelines do. Partitions of one number of two
// sources share a series.
func TestMetricsOfAPipeline(t *testing.T) {
	m := New(prometheus.NewRegistry(), time.Now)
	f := func(name string, work, out int64, open int) partition.PipelineFigures {
		return partition.PipelineFigures{Name: name, Work: work, Out: out, OpenWindows: open, Watermark: windows.Unset}
	}
	m.Observe("s", 0, []partition.PipelineFigures{f("a", 30, 0, 2), f("b", 5, 5, 1)}, 4*time.Second)
	m.Observe("shuffle", 0, []partition.PipelineFigures{f("a", 1, 1, 3)}, time.Second)
	m.Observe("s", 0, []partition.PipelineFigures{f("a", 30, 0, 2), f("b", 10, 10, 1)}, 2*time.Second)
	for name, want := range map[string][3]float64{"a": {4, 5, 1}, "b": {3, 1, 10}} {
		cpu, open, rows := testutil.ToFloat64(m.cpu.WithLabelValues(name, "0")), testutil.ToFloat64(m.windows.WithLabelValues(name, "0")), testutil.ToFloat64(m.rows.WithLabelValues(name, "0"))
		if got := [3]float64{cpu, open, rows}; got != want {
			t.Errorf("%s: seconds, windows and rows %v, want %v", name, got, want)
		}
	}
}

func TestGaugesEndWhenAPartitionMovesOrAPipelineIsDeleted(t *testing.T) {
	m := New(prometheus.NewRegistry(), time.Now)
	observe := func(p int32, out int64) {
		m.Observe("s", p, []partition.PipelineFigures{{Name: "a", Out: out, Suspended: true}}, 0)
	}
	check := func(when string, gauges, counters int) {
		t.Helper()
		got := [3]int{testutil.CollectAndCount(m.suspended), testutil.CollectAndCount(m.delay), testutil.CollectAndCount(m.rows)}
		if want := [3]int{gauges, gauges, counters}; got != want {
			t.Errorf("%s: %v series of suspension, lag and rows, want %v", when, got, want)
		}
	}
	m.Retain(map[string][]pipelines.Definition{"s": {{Name: "a"}}})
	observe(0, 5)
	observe(1, 5)
	m.Leave(0)
	check("after a partition has moved away", 1, 2)
	observe(0, 7)
	check("after the partition has come back", 2, 2)
	if rows := testutil.ToFloat64(m.rows.WithLabelValues("a", "0")); rows != 7 {
		t.Errorf("%v rows are counted, want 7", rows)
	}
	m.Retain(nil)
	observe(0, 8) // the core has not switched yet
	check("after the pipeline was deleted", 0, 0)
}

func TestTheMetricOfSkippedRecordsAddsUpTheSources(t *testing.T) {
	m := New(nil, nil)
	m.ObserveSkipped("one", 0, "p", 2)
	m.ObserveSkipped("two", 0, "p", 3)
	m.ObserveSkipped("one", 0, "p", 4)
	if got := testutil.ToFloat64(m.skipped.WithLabelValues("p", "0")); got != 7 {
		t.Errorf("%v skipped records, want 7", got)
	}
}
