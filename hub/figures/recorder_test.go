package figures

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"time"
	"unsafe"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
)

// rig is a recorder whose clock and metrics a test moves.
type rig struct {
	*Recorder
	t        *testing.T
	now      time.Time
	messages prometheus.Counter
	rows     *prometheus.CounterVec
	records  *prometheus.CounterVec
	lag      *prometheus.GaugeVec
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, now: time.Date(2026, 1, 2, 3, 0, 2, 0, time.UTC)}
	reg := NewRegistry()
	r.messages = prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_mqtt_messages_received_total", Help: "As the real one."})
	pipe := []string{"pipeline", "partition"}
	r.rows = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_records_out_total", Help: "As the real one."}, pipe)
	r.records = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "pipe_records_total", Help: "As the real one."}, append(pipe, "result"))
	r.lag = prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "pipe_watermark_lag_seconds", Help: "As the real one."}, pipe)
	reg.MustRegister(r.messages)
	prometheus.WrapRegistererWithPrefix("gemello_", reg).MustRegister(r.rows, r.records, r.lag)
	r.Recorder = New(Options{
		Registry: reg, Now: func() time.Time { return r.now }, Memory: func() int64 { return 1 << 20 },
		Connected: func(context.Context) (int64, error) { return 0, errors.New("a partition recovers") },
	})
	return r
}

// take lets time pass and takes the figures.
func (r *rig) take(after time.Duration) {
	r.now = r.now.Add(after)
	r.Take(r.t.Context())
}

func TestANodeThatHasJustStartedIsReadEachSecond(t *testing.T) {
	began := time.Date(2026, 1, 2, 3, 0, 1, 0, time.UTC)
	for after, want := range map[time.Duration]time.Duration{
		0: time.Second, step - 1: time.Second,
		step:              step/2 + 4*time.Second, // from :06 on to the middle of the step of :10
		9 * time.Second:   step/2 + step,
		-time.Hour:        step/2 + 4*time.Second, // the clock was set back
		100 * time.Minute: step/2 + 4*time.Second,
	} {
		if got := untilNext(began, began.Add(after)); got != want {
			t.Errorf("after %v: %v, want %v", after, got, want)
		}
	}
}

// history returns one series.
func (r *rig) history(name, pipeline string, since time.Time, every time.Duration) (values []api.Figure, h api.FiguresHistory) {
	r.t.Helper()
	h = r.History(api.FiguresRequest{Names: []string{name}, Since: since, Step: every})
	for _, s := range h.Series {
		if s.Labels["pipeline"] == pipeline {
			return s.Values, h
		}
	}
	return nil, h
}

func (r *rig) want(got []api.Figure, want ...float64) {
	r.t.Helper()
	same := len(got) == len(want)
	for i := 0; same && i < len(want); i++ {
		same = math.IsNaN(want[i]) && !got[i].IsKnown() || math.Abs(float64(got[i])-want[i]) < 1e-5
	}
	if !same {
		r.t.Errorf("values %v, want %v", got, want)
	}
}

var gap = math.NaN()

func TestCountersBecomeRatesWithGaps(t *testing.T) {
	r := newRig(t)
	start := r.now
	r.take(0)
	r.messages.Add(50)
	r.take(step)
	r.take(step)
	r.take(4 * step) // the node was held up: what happened meanwhile is no rate of the present
	r.messages.Add(10)
	r.take(step)
	got, h := r.history("messages", "", start, 0)
	r.want(got, gap, 10, 0, gap, gap, gap, gap, 2)
	if want := start.Truncate(step); !h.From.Equal(want) || h.Step != "5s" {
		t.Errorf("from %v by %s, want %v by 5s", h.From, h.Step, want)
	}
	got, _ = r.history("memory", "", start, 10*time.Second)
	r.want(got, 1<<20, 1<<20, gap, 1<<20)
	got, _ = r.history("connected", "", start, time.Minute)
	r.want(got, gap)
	got, _ = r.history("messages", "", start, time.Minute)
	r.want(got, 4)
	got, _ = r.history("messages", "", start.Add(time.Hour), 0)
	r.want(got)
}

func TestACounterThatBeginsAnewIsNoLoss(t *testing.T) {
	for _, x := range []struct{ now, before, want float64 }{{20, 10, 2}, {10, 10, 0}, {5, 100, 1}} {
		if got := rate(x.now, x.before, 5); got != x.want {
			t.Errorf("rate from %g to %g: %g, want %g", x.before, x.now, got, x.want)
		}
	}
	if got := rate(5, gap, 5); !math.IsNaN(got) {
		t.Errorf("rate from nothing: %g", got)
	}
}

func TestPipelinesAreSumsOfTheirPartitions(t *testing.T) {
	r := newRig(t)
	start := r.now
	r.take(0)
	r.rows.WithLabelValues("p", "0").Add(5)
	r.rows.WithLabelValues("p", "1").Add(10)
	r.records.WithLabelValues("p", "1", "late").Add(1)
	r.records.WithLabelValues("p", "1", "adjusted").Add(1)
	r.records.WithLabelValues("p", "1", "dead_letter").Add(2)
	r.lag.WithLabelValues("p", "0").Set(3)
	r.lag.WithLabelValues("p", "1").Set(7)
	r.take(step)
	for name, want := range map[string]float64{"rows": 3, "late": 0.2, "dead_letters": 0.4, "lag": 7} {
		got, _ := r.history(name, "p", start.Add(step), 0)
		r.want(got, want)
	}
	latest := r.Latest().Of([]string{"lag", "messages"})
	if len(latest.Series) != 2 || latest.Series[1].Value != 7 || latest.Series[1].Labels["pipeline"] != "p" || !latest.Time.Equal(r.now.Truncate(step)) {
		t.Errorf("latest: %+v", latest)
	}

	r.rows.Reset()
	r.records.Reset()
	r.lag.Reset()
	r.take(step)
	if latest := r.Latest().Of([]string{"rows"}); len(latest.Series) != 0 {
		t.Errorf("a pipeline that is gone has a latest value: %+v", latest)
	}
	got, _ := r.history("rows", "p", start.Add(step), 0)
	r.want(got, 3, gap)
}

// Two hours are there by 5 seconds, two days by minutes, and no more.
func TestHistoryEnds(t *testing.T) {
	r := newRig(t)
	r.now = r.now.Truncate(time.Minute).Add(step / 2)
	for range minutes*perMinute + 5 {
		r.messages.Add(5)
		r.take(step)
	}
	for _, x := range []struct {
		back, every time.Duration
		step        string
		values      int64
	}{
		{time.Hour, 0, "5s", 721}, {3 * time.Hour, 0, "1m", 181}, {1000 * time.Hour, 0, "1m", minutes},
		{1000 * time.Hour, step, "5s", steps}, {1000 * time.Hour, time.Hour, "1h", 49}, {time.Hour, 30 * time.Second, "30s", 121},
	} {
		got, h := r.history("messages", "", r.now.Add(-x.back), x.every)
		if int64(len(got)) != x.values || h.Step != x.step {
			t.Errorf("%v by %v: %d values by %s, want %d by %s", x.back, x.every, len(got), h.Step, x.values, x.step)
		}
		for i, v := range got {
			if v != 1 {
				t.Fatalf("%v by %v: value %d of %d is %v", x.back, x.every, i, len(got), v)
			}
		}
	}
}

func TestAClockThatIsSetBackLeavesNoFuture(t *testing.T) {
	r := newRig(t)
	start := r.now
	for range 100 {
		r.take(step)
	}
	r.take(-90 * step)
	r.take(step)
	got, _ := r.history("memory", "", start, 0)
	r.want(got, gap, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20, 1<<20)
	r.take(20 * step)
	got, _ = r.history("memory", "", r.now.Add(-3*step), 0)
	r.want(got, gap, gap, gap, 1<<20)
}

func TestTheBusiestPipelinesHaveRoom(t *testing.T) {
	r := newRig(t)
	r.take(0)
	work := func(from, to int, rows float64) {
		for i := from; i < to; i++ {
			r.rows.WithLabelValues(fmt.Sprintf("p%03d", i), "0").Add(rows)
		}
	}
	work(0, MaxPipelines, 10)
	r.take(step)
	for range 20 {
		work(0, MaxPipelines, 10)
		work(MaxPipelines, MaxPipelines+10, 15) // not enough to drive others out
		r.take(step)
	}
	busy := fmt.Sprintf("p%03d", MaxPipelines+3)
	if got, h := r.history("rows", busy, r.now, 0); got != nil || h.LeftOut != 10 || len(h.Series) != MaxPipelines {
		t.Errorf("%d series, %d left out, the next one has %v", len(h.Series), h.LeftOut, got)
	}
	for range 20 {
		work(0, MaxPipelines, 10)
		work(MaxPipelines+3, MaxPipelines+4, 100)
		r.take(step)
	}
	if got, h := r.history("rows", busy, r.now, 0); len(got) != 1 || h.LeftOut != 10 || len(h.Series) != MaxPipelines {
		t.Errorf("%d series, %d left out, the busy one has %v", len(h.Series), h.LeftOut, got)
	}
	if all := unsafe.Sizeof(Recorder{}) + MaxPipelines*unsafe.Sizeof([len(pipelineNames)]series{}); all > 7<<20 {
		t.Errorf("series take %d bytes, which leaves too little of 8 MiB for the rest", all)
	}
}

// BenchmarkTake is what a node with 100 pipelines spends every 5 seconds, and what it would
// spend by gathering all metrics.
func BenchmarkTake(b *testing.B) {
	r := newRig(nil)
	for i := range 100 {
		for p := range 8 {
			name, partition := fmt.Sprintf("pipeline-%d", i), fmt.Sprint(p)
			r.rows.WithLabelValues(name, partition).Add(1)
			r.lag.WithLabelValues(name, partition).Add(1)
			for _, result := range []string{"in", "late", "adjusted", "dropped"} {
				r.records.WithLabelValues(name, partition, result).Add(1)
			}
		}
	}
	b.Run("take", func(b *testing.B) {
		before, _ := ProcessCPU()
		for b.Loop() {
			r.now = r.now.Add(step)
			r.Take(b.Context())
		}
		after, _ := ProcessCPU()
		b.ReportMetric(float64((after-before).Microseconds())/float64(b.N), "cpu-µs/op")
	})
	b.Run("gather", func(b *testing.B) {
		for b.Loop() {
			if _, err := r.o.Registry.Gather(); err != nil {
				b.Fatal(err)
			}
		}
	})
}
