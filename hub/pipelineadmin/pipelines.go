package pipelineadmin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Pipelines is the stream processor as the admin API sees it: definitions and
// figures of several packages become one document, with a text for people.
type Pipelines struct {
	Node     *actors.Node
	Repairs  pipelineapi.Repairs // nil on an edge gateway
	Past     pastsql.Repairs     // may be nil
	Rewriter pastsql.Rewriter    // nil if Past is nil
	Gateway  bool                // the node is an edge gateway
}

var _ pipelineapi.Pipelines = Pipelines{}

func (p Pipelines) List(ctx context.Context) ([]pipelineapi.Pipeline, error) {
	list, err := p.Node.Pipelines(ctx)
	if err != nil {
		return nil, err
	}
	return p.withRepairs(ctx, list), nil
}

// withRepairs converts the states of pipelines, and adds the states of their repairs.
func (p Pipelines) withRepairs(ctx context.Context, list []streams.Status) []pipelineapi.Pipeline {
	out := make([]pipelineapi.Pipeline, len(list))
	for i := range list {
		out[i] = withoutRemarks(&list[i])
	}
	if p.Repairs != nil {
		p.Repairs.Describe(ctx, out)
	}

	for i := range list {
		if p.Repairs != nil && list[i].Definition.Repair > 0 { // without that setting, a void leaves the rows wrong
			list[i].ForgetRecords(p.Repairs.IsCorrected)
		}
		list[i].ForgetRecords(out[i].Repairs.HasCured)
		list[i].ForgetLoss(out[i].Repairs.HasRunSince)
		addRemarks(&out[i], &list[i])
	}
	return out
}

// addRemarks adds the remarks and problems of a status to those of the pipeline's repairs.
func addRemarks(p *pipelineapi.Pipeline, s *streams.Status) {
	p.Remarks = append(p.Remarks, s.Remarks()...)
	p.Problems = warning.Merge(p.Problems, s.Problems()...)
}

func (p Pipelines) Apply(ctx context.Context, defs []pipeline.Definition, o pipelineapi.ApplyOptions, a device.Audit) ([]pipelineapi.Pipeline, error) {
	if resource.RequestOf(ctx).InFolder && len(defs) == 1 && o == (pipelineapi.ApplyOptions{Restart: o.Restart}) {
		if unchanged, err := p.Node.AdoptPipeline(ctx, &defs[0]); unchanged || err != nil {
			return nil, err
		}
	}
	if err := p.checkRepairs(ctx, defs...); err != nil {
		return nil, err
	}
	imported, importWarnings := p.imported(ctx, o)
	how := change.How{FromStart: o.FromStart, From: o.From, Restart: o.Restart, Imported: imported}
	applied, err := p.Node.ApplyAs(ctx, a, how, defs...)
	for i := range applied {
		s := &applied[i]
		s.Warnings = slices.Concat(s.Warnings, importWarnings, p.retentionWarnings(ctx, s.Definition))
		if o.FromStart || !o.From.IsZero() {
			s.Warnings = append(s.Warnings, p.rereadWarnings(ctx, s.Definition, o.From)...)
		}
		p.repairBackfill(ctx, s, o.From, a)
	}
	return p.answer(ctx, applied, err)
}

// answer converts the result of an apply. Except in a dry run, it returns at least one pipeline, or an error.
func (p Pipelines) answer(ctx context.Context, applied []change.Applied, err error) ([]pipelineapi.Pipeline, error) {
	var bad *syntax.Error
	if errors.As(err, &bad) {
		return nil, fmt.Errorf("%w: %w", rest.ErrSQL, err)
	}
	if err != nil || resource.RequestOf(ctx).DryRun {
		return nil, err
	}
	out := make([]pipelineapi.Pipeline, 0, len(applied))
	look, cancel := context.WithTimeout(ctx, remarksWithin)
	defer cancel()
	samples := inspect.Samples{}
	for i := range applied {
		s := &applied[i]
		one := apiPipeline(&s.Status)
		one.Changes = s.Changes
		found := p.Node.UnknownFields(look, s.Definition, samples)
		if len(s.RecordRemarks()) == 0 {
			found = append(found, streams.SourceWarnings(p.Node.Remarks(look, s.Definition))...)
		}
		one.Remarks, one.WarningDetails = append(one.Remarks, pipeline.Texts(found)...), slices.Concat(s.Warnings, found)
		for _, start := range s.Starts {
			one.Starts = append(one.Starts, pipelineapi.PipelineStart{Source: start.Source, At: start.Kind, Text: start.Text})
		}
		out = append(out, one)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%w: the pipeline was deleted while it was being applied; apply the pipeline again if you still need it", device.ErrNoObject)
	}
	return out, nil
}

func (p Pipelines) Resume(ctx context.Context, name string, a device.Audit) (pipelineapi.Pipeline, error) {
	s, err := p.Node.ResumePipeline(ctx, name, a)
	if err != nil {
		return pipelineapi.Pipeline{}, err
	}
	return apiPipeline(&s), nil
}

// remarksWithin bounds the look at what pipelines will read, for all of a change.
const remarksWithin = 3 * time.Second

func (p Pipelines) Try(ctx context.Context, d pipeline.Definition, since time.Time) (pipelineapi.Trial, error) {
	r, err := p.Node.Try(ctx, d, since)
	if bad := (*syntax.Error)(nil); errors.As(err, &bad) {
		return pipelineapi.Trial{}, fmt.Errorf("%w: %w", rest.ErrSQL, err)
	}
	if err != nil {
		return pipelineapi.Trial{}, err
	}
	r.Warnings = append(r.Warnings, p.rereadWarnings(ctx, d, since)...)
	t := pipelineapi.Trial{Outputs: []pipelineapi.TrialOutput{}, Refused: refusals(r.Refused), Late: refusals(r.Late), WarningDetails: r.Warnings}
	for _, topic := range slices.Sorted(maps.Keys(r.Outputs)) {
		o := pipelineapi.TrialOutput{Topic: topic, Rows: make([]pipelineapi.TrialRow, 0, len(r.Outputs[topic])), More: r.More[topic]}
		for _, row := range r.Outputs[topic] {
			o.Rows = append(o.Rows, pipelineapi.TrialRow{Key: string(row.Key), Value: row.Value})
		}
		t.Outputs = append(t.Outputs, o)
	}
	for _, line := range r.Logs {
		t.Logs = append(t.Logs, pipelineapi.ActorLogLine(line))
	}
	return t, nil
}

func refusals(list []trial.Refusal) []pipelineapi.Refusal {
	out := make([]pipelineapi.Refusal, len(list))
	for i, r := range list {
		out[i] = pipelineapi.Refusal{Reason: r.Reason, Detail: r.Detail, Source: r.Source, Key: r.Key, Events: r.Events}
		if r.OfStage() {
			out[i].Source = ""
		}
	}
	return out
}

func (p Pipelines) Delete(ctx context.Context, name string, a device.Audit) error {
	return p.Node.DeletePipeline(ctx, name, a)
}

func (p Pipelines) Explain(ctx context.Context, name string) (pipelineapi.Explanation, error) {
	st, queries, err := p.Node.Pipeline(ctx, name)
	if err != nil {
		return pipelineapi.Explanation{}, err
	}
	detail, err := json.Marshal(apiPipeline(&st))
	if err != nil {
		return pipelineapi.Explanation{}, err
	}
	var b strings.Builder
	for i, q := range queries {
		if i > 0 {
			b.WriteByte('\n')
		}
		b.WriteString(q.Explain())
	}
	stages := p.Node.Graph(ctx, &st.Definition, queries)
	fmt.Fprintf(&b, "\ngraph\n%s", stages.Draw())
	fmt.Fprintf(&b, "\nstate %s", st.State)
	if st.Cause != "" {
		fmt.Fprintf(&b, ": %s", st.Cause)
	}
	for _, r := range st.Remarks() {
		if !strings.Contains(b.String(), r) { // the plans above have the compiler's warnings
			fmt.Fprintf(&b, "\n%s", remark.Labeled(r))
		}
	}
	d := &st.Definition
	if !d.Payload().IsJSON() {
		fmt.Fprintf(&b, "\nformat: %s", d.Payload())
	}
	fmt.Fprintf(&b, "\npolicies: late %s, out of order %s, early %s",
		duration.Format(d.Late.Duration()), duration.Format(d.OutOfOrder.Duration()), duration.Format(d.Early.Duration()))
	if n := st.ShufflePartitions(); n > 0 {
		fmt.Fprintf(&b, "\nshuffle partitions: %d", n)
	}
	b.WriteString("\npartition  position       lag  watermark                     open windows   keys\n")
	source := ""
	if len(st.Sources) == 1 {
		source = st.Sources[0]
	}
	for _, pt := range st.Partitions {
		mark := "none"
		if w := pt.Figures.Watermark; w != windows.Unset {
			mark = w.String()
		}
		if pt.Source != source {
			source = pt.Source
			fmt.Fprintf(&b, "source %s\n", source)
		}
		fmt.Fprintf(&b, "%9d  %8d  %8d  %-28s  %12d  %5d\n", pt.Partition, pt.Position, pt.Lag, mark, pt.Figures.OpenWindows, pt.Figures.OpenKeys)
	}
	return pipelineapi.Explanation{Text: b.String(), Detail: detail, Graph: stages}, nil
}

func (p Pipelines) Why(ctx context.Context, name, key string, end time.Time) (pipelineapi.Explanation, error) {
	w, err := p.Node.Why(ctx, name, key, end)
	if err != nil {
		return pipelineapi.Explanation{}, err
	}
	detail, err := json.Marshal(&w)
	return pipelineapi.Explanation{Text: w.Text, Detail: detail}, err
}

// several returns nil for a list that has at most one topic.
func several(topics []string) []string {
	if len(topics) < 2 {
		return nil
	}
	return topics
}

func apiPipeline(s *streams.Status) pipelineapi.Pipeline {
	p := withoutRemarks(s)
	addRemarks(&p, s)
	return p
}

func withoutRemarks(s *streams.Status) pipelineapi.Pipeline {
	d := s.Definition.EnsureDefaults()
	p := pipelineapi.Pipeline{PipelineSpec: pipelineapi.SpecOf(&d), Into: s.Into, State: s.State, Cause: s.Cause, SnapshotBytes: s.SnapshotBytes}
	if p.Backfilled = s.Backfilled; s.State == streams.StateCatchingUp {
		p.CatchUp = &pipelineapi.PipelineCatchUp{Done: s.CatchUp.Done, Left: s.CatchUp.Left, Percent: s.CatchUp.Percent()}
	}
	if h := s.Handover; h != nil {
		p.Switch = &pipelineapi.PipelineSwitch{At: instant(h.At), Pending: h.Pending}
	}
	if len(s.Sources) > 0 {
		p.Source = s.Sources[0]
	}
	p.Sources = several(s.Inputs)
	for i := range s.Partitions {
		pt := &s.Partitions[i]
		one := pipelineapi.PipelinePartition{
			Source: pt.Source, Partition: pt.Partition, Offset: pt.Position, Lag: pt.Lag,
			Watermark: instant(pt.Figures.Watermark), OpenWindows: int64(pt.Figures.OpenWindows), Keys: int64(pt.Figures.OpenKeys),
			Late: pt.Figures.Late, DeadLetters: pt.Figures.DeadLetters, KeyMismatch: pt.Figures.KeyMismatch, Duplicates: pt.Figures.Duplicates,
			Tombstones:  pt.Figures.Tombstones,
			StartOffset: pt.Start, Skipped: pt.Skipped.Total,
		}
		p.Skipped += one.Skipped
		p.Partitions = append(p.Partitions, one)
	}
	return p
}
