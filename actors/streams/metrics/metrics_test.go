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
	m.Observe("s", 0, []partition.PipelineFigures{
		{Name: "a", Work: 30, OpenWindows: 2, Watermark: windows.Unset},
		{Name: "b", Work: 5, Out: 5, OpenWindows: 1, Watermark: windows.Unset},
	}, 4*time.Second)
	m.Observe("shuffle", 0, []partition.PipelineFigures{
		{Name: "a", Work: 1, Out: 1, OpenWindows: 3, Watermark: windows.Unset},
	}, time.Second)
	m.Observe("s", 0, []partition.PipelineFigures{
		{Name: "a", Work: 30, OpenWindows: 2, Watermark: windows.Unset},
		{Name: "b", Work: 10, Out: 10, OpenWindows: 1, Watermark: windows.Unset},
	}, 2*time.Second)

	type values struct{ seconds, windows, rows float64 }
	for name, want := range map[string]values{
		"a": {seconds: 4, windows: 5, rows: 1},
		"b": {seconds: 3, windows: 1, rows: 10},
	} {
		got := values{
			seconds: testutil.ToFloat64(m.cpu.WithLabelValues(name, "0")),
			windows: testutil.ToFloat64(m.windows.WithLabelValues(name, "0")),
			rows:    testutil.ToFloat64(m.rows.WithLabelValues(name, "0")),
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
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
