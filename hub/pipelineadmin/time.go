package pipelineadmin

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/windows"
)

func (p Pipelines) Get(ctx context.Context, name string) (pipelineapi.Pipeline, error) {
	list, err := p.Node.Pipelines(ctx, name)
	if err != nil {
		return pipelineapi.Pipeline{}, err
	}
	if len(list) == 0 {
		return pipelineapi.Pipeline{}, fmt.Errorf("%w: %q", catalog.ErrNoPipeline, name)
	}
	found := p.withRepairs(ctx, list)[0]
	found.ETag = p.Node.DescribePipeline(list[0].Definition).ETag
	return found, nil
}

func (p Pipelines) Time(ctx context.Context, name string) (pipelineapi.PipelineTime, error) {
	t, err := p.Node.Time(ctx, name)
	if err != nil {
		return pipelineapi.PipelineTime{}, err
	}
	return apiTime(&t), nil
}

func apiTime(t *inspect.Time) pipelineapi.PipelineTime {
	out := pipelineapi.PipelineTime{Now: t.Now.UTC(), Partitions: []pipelineapi.PartitionTime{}, Sample: []pipelineapi.SampledRecord{}}
	out.Windows = []pipelineapi.TimeWindow{}
	d := t.Definition.EnsureDefaults()
	out.Policies = pipelineapi.TimePolicies{Late: tolerance(d.Late), OutOfOrder: tolerance(d.OutOfOrder), Early: tolerance(d.Early)}
	least := windows.MaxTick
	for i := range t.Partitions {
		one := &t.Partitions[i]
		f := &one.Figures
		if f.Watermark != windows.Unset {
			least = min(least, f.Watermark)
		}
		source := ""
		if len(t.Sources) > 1 {
			source = one.Source
		}
		out.Partitions = append(out.Partitions, pipelineapi.PartitionTime{
			Source: source, Partition: one.Partition, Lag: one.Lag,
			Arrival: instant(f.Arrival), Newest: instant(one.Newest), Watermark: instant(f.Watermark),
			In: f.In, Out: f.Out, Adjusted: f.Adjusted, Dropped: f.Dropped,
		})
	}
	for i := range t.Steps {
		out.Steps = append(out.Steps, apiStep(&t.Steps[i], t.Began, least))
	}
	if len(out.Steps) > 0 {
		out.TimeStep = out.Steps[0]
		out.TimeStep.Name, out.TimeStep.Partitions = "", 0
	}
	if len(out.Steps) == 1 {
		out.Steps = nil
	}
	for i := range t.Samples {
		s := &t.Samples[i]
		out.Sample = append(out.Sample, pipelineapi.SampledRecord{
			Event: instant(s.EventTime), Arrival: instant(s.Arrival), Key: s.Key, Partition: s.Partition, Offset: s.Offset, Ruling: s.Ruling, Reason: s.Reason,
		})
	}
	return out
}

func apiStep(s *pipelines.StepWindows, began, watermark windows.Tick) pipelineapi.TimeStep {
	w := s.Query.Window
	out := pipelineapi.TimeStep{Name: s.Name, Size: seconds(w.Size), Hop: seconds(w.Hop), Partitions: s.Partitions, Windows: make([]pipelineapi.TimeWindow, len(s.Windows))}
	if out.Months = w.Months; !w.Regular() && watermark < windows.MaxTick {
		out.Ends = endsAround(w, watermark)
	}
	for i := range s.Windows {
		w := &s.Windows[i]
		one := pipelineapi.TimeWindow{End: instant(w.End), Start: instant(w.Start), Closed: w.Closed, Records: w.Records}
		one.Partial = w.Start-(s.Query.Lookback()-s.Query.Reach()) < began
		if w.Keys >= 0 {
			one.Keys = &w.Keys
		}
		if w.Closed {
			one.Rows = &w.Rows
		}
		out.Windows[i] = one
	}
	return out
}

// endsAround returns enough window ends on both sides of t for the console's picture.
func endsAround(w *windows.Window, t windows.Tick) (ends []time.Time) {
	const eachSide = 20
	end := w.FirstEnd(t - eachSide*w.Hop)
	for range 2 * eachSide {
		if at := instant(end); !at.IsZero() {
			ends = append(ends, at)
		}
		end = w.NextEnd(end)
	}
	return ends
}

// tolerance is empty where there is none.
func tolerance(t windows.Tick) string {
	if t == 0 {
		return ""
	}
	return duration.Format(t.Duration())
}

// seconds writes the size of a window.
func seconds(t windows.Tick) string {
	return strconv.FormatFloat(t.Duration().Seconds(), 'f', -1, 64) + "s"
}

// instant is zero where there is none yet.
func instant(t windows.Tick) time.Time {
	if t == windows.Unset || t < windows.MinTick || t > windows.MaxTick {
		return time.Time{}
	}
	return t.Time()
}
