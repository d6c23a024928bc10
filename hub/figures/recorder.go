package figures

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/pause"
)

// Options say where figures come from. Those that are nil are gaps.
type Options struct {
	Registry  *Registry
	Connected func(context.Context) (int64, error) // devices of the hub
	Memory    func() int64                         // bytes in use
	CPU       func() (time.Duration, bool)         // that the process has used
	Now       func() time.Time                     // nil: time.Now
}

// The figures of the node. Those before the first gauge are rates.
var nodeNames = [...]string{"messages", "bytes", "cpu", "connections", "connected", "memory", "disk"}

const firstGauge = 3

// maxGap is the time over which a counter's growth is still a rate of the present.
const maxGap = 3 * step

// Recorder keeps the history of the figures.
type Recorder struct {
	o Options

	mu        sync.Mutex // guards the following; nothing is read meanwhile
	at        int64      // newest step, 0: none
	time      time.Time  // when it was taken
	last      [len(nodeNames)]float64
	node      [len(nodeNames)]series
	pipelines pipelines
}

var _ api.Figures = (*Recorder)(nil)

// New returns a Recorder without a history. Options.Registry must be set.
func New(o Options) *Recorder {
	if o.Now == nil {
		o.Now = time.Now
	}
	r := &Recorder{o: o, pipelines: pipelines{by: map[string]*pipeline{}}}
	for i := range r.node {
		r.node[i].clear()
	}
	return r
}

// Run takes the figures until ctx ends.
func (r *Recorder) Run(ctx context.Context) {
	began := r.o.Now()
	for {
		r.Take(ctx)
		// Rounding selects the tick that is nearest to the planned time.
		if !pause.Tick(ctx, max(time.Second, untilNext(began, r.o.Now()).Round(time.Second))) {
			return
		}
	}
}

// untilNext is how long to wait for the next figures: until the middle of the next step, so that a timer
// that is a little early or late neither leaves one out nor meets one twice. At first they are taken
// each second, as a rate needs two readings and whoever has just started a node looks at it.
func untilNext(began, now time.Time) time.Duration {
	if d := now.Sub(began); d >= 0 && d < step {
		return time.Second
	}
	return now.Truncate(step).Add(step + step/2).Sub(now)
}

// connectedWithin is how long the cores of devices may take to say how many are connected.
const connectedWithin = step / 5

// Take reads the figures as they are.
func (r *Recorder) Take(ctx context.Context) {
	node, pipelines, now := r.readNode(ctx), r.readPipelines(), r.o.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	seconds := now.Sub(r.time).Seconds()
	if r.at == 0 || seconds < 0 || seconds > maxGap.Seconds() {
		seconds = 0
	}
	at := now.Unix() / int64(step/time.Second)
	if r.at != 0 && at != r.at {
		for i := range r.node {
			r.node[i].move(r.at, at)
		}
		for _, p := range r.pipelines.by {
			if p.series != nil {
				for i := range p.series {
					p.series[i].move(r.at, at)
				}
			}
		}
	}
	r.at, r.time = at, now
	for i, v := range node {
		if i < firstGauge {
			v = rate(v, r.last[i], seconds)
		}
		r.node[i].set(at, v)
	}
	r.last = node
	r.pipelines.observe(at, pipelines, seconds)
}

func (r *Recorder) readNode(ctx context.Context) [len(nodeNames)]float64 {
	cpu, connected, memory := math.NaN(), math.NaN(), math.NaN()
	if r.o.CPU != nil {
		if used, ok := r.o.CPU(); ok {
			cpu = used.Seconds()
		}
	}
	if r.o.Connected != nil {
		ctx, cancel := context.WithTimeout(ctx, connectedWithin)
		defer cancel()
		if n, err := r.o.Connected(ctx); err == nil { // else a partition moves or recovers
			connected = float64(n)
		}
	}
	if r.o.Memory != nil {
		memory = float64(r.o.Memory())
	}
	return [...]float64{r.sum(metricsMessages), r.sum(metricsBytes), cpu, r.sum(metricsConnections), connected, memory, r.sum(metricsDisk)}
}

// sum adds up all values of some metrics, NaN if there is none of them.
func (r *Recorder) sum(names []string) float64 {
	sum, known := 0.0, false
	for _, name := range names {
		if r.o.Registry.read(name, func(_ []*dto.LabelPair, v float64) { sum += v }) {
			known = true
		}
	}
	if !known {
		return math.NaN()
	}
	return sum
}

func (r *Recorder) readPipelines() map[string]*counts {
	all := map[string]*counts{}
	of := func(labels []*dto.LabelPair) *counts {
		name := labelOf(labels, "pipeline")
		c := all[name]
		if c == nil {
			c = &counts{lag: math.NaN()}
			all[name] = c
		}
		return c
	}
	r.o.Registry.read(metricRows, func(l []*dto.LabelPair, v float64) { of(l).rows += v })
	r.o.Registry.read(metricLag, func(l []*dto.LabelPair, v float64) {
		if c := of(l); math.IsNaN(c.lag) || v > c.lag {
			c.lag = max(v, 0) // a device's clock can put a watermark ahead, which is no delay
		}
	})
	r.o.Registry.read(metricRecords, func(l []*dto.LabelPair, v float64) {
		switch labelOf(l, "result") {
		case "in":
			of(l).in += v
		case "late":
			of(l).late += v
		case "dead_letter":
			of(l).deadLetters += v
		}
	})
	return all
}

func labelOf(labels []*dto.LabelPair, name string) string {
	for _, l := range labels {
		if l.GetName() == name {
			return l.GetValue()
		}
	}
	return ""
}

// each visits all series in their order: the node's, then those of pipelines.
func (r *Recorder) each(visit func(name string, labels map[string]string, s *series, exists bool)) {
	for i, name := range nodeNames {
		visit(name, map[string]string{}, &r.node[i], true)
	}
	for _, p := range r.pipelines.sorted() {
		for i, name := range pipelineNames {
			visit(name, map[string]string{"pipeline": p.name}, &p.series[i], p.exists)
		}
	}
}

// leftOut is how many pipelines have no series.
func (r *Recorder) leftOut() int { return len(r.pipelines.by) - r.pipelines.kept }

// History returns the part of the history that is asked for.
func (r *Recorder) History(q api.FiguresRequest) api.FiguresHistory {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := spanOf(q.Since, q.Step, r.at)
	h := api.FiguresHistory{From: s.from(), Step: duration.Format(s.step), Series: []api.FiguresSeries{}, LeftOut: r.leftOut()}
	r.each(func(name string, labels map[string]string, of *series, exists bool) {
		if len(q.Names) > 0 && !slices.Contains(q.Names, name) {
			return
		}
		values := s.values(of)
		if exists || slices.ContainsFunc(values, api.Figure.IsKnown) {
			h.Series = append(h.Series, api.FiguresSeries{Name: name, Labels: labels, Values: values})
		}
	})
	return h
}

// Latest returns the values of the newest step.
func (r *Recorder) Latest() api.LatestFigures {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := api.LatestFigures{Time: time.Unix(r.at*int64(step/time.Second), 0).UTC(), Step: duration.Format(step), Series: []api.LatestFigure{}}
	r.each(func(name string, labels map[string]string, of *series, exists bool) {
		if exists {
			l.Series = append(l.Series, api.LatestFigure{Name: name, Labels: labels, Value: api.Figure(of.steps[r.at%steps])})
		}
	})
	return l
}
