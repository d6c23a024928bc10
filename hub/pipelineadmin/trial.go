package pipelineadmin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// trialTimeEvery is how often a trial tells how far it has come.
const trialTimeEvery = 250 * time.Millisecond

// TryEvents hands on what a trial writes as it comes.
func (p Pipelines) TryEvents(ctx context.Context, d pipeline.Definition, since time.Time, tell func(pipelineapi.TrialEvent) error) (pipelineapi.TrialEnd, error) {
	var times trialTimes
	end, err := p.Node.TryWatched(ctx, d, since, func(now *trial.Progress) error {
		r := now.Result
		for _, topic := range slices.Sorted(maps.Keys(r.Outputs)) {
			for i := range r.Outputs[topic] {
				row := &r.Outputs[topic][i]
				if err := tell(pipelineapi.TrialEvent{Name: "row", Data: pipelineapi.TriedRow{Topic: topic, TrialRow: pipelineapi.TrialRow{Key: string(row.Key), Value: row.Value}}}); err != nil {
					return err
				}
			}
		}
		for _, put := range []struct {
			name string
			list []pipelineapi.Refusal
		}{{"late", refusals(r.Late)}, {"refused", refusals(r.Refused)}} {
			for _, one := range put.list {
				if err := tell(pipelineapi.TrialEvent{Name: put.name, Data: one}); err != nil {
					return err
				}
			}
		}
		for _, line := range r.Logs {
			if err := tell(pipelineapi.TrialEvent{Name: "log", Data: pipelineapi.ActorLogLine(line)}); err != nil {
				return err
			}
		}
		return times.tell(&d, now, tell)
	})
	if bad := (*syntax.Error)(nil); errors.As(err, &bad) {
		return pipelineapi.TrialEnd{}, fmt.Errorf("%w: %w", rest.ErrSQL, err)
	}
	end.Warnings = append(end.Warnings, p.rereadWarnings(ctx, d, since)...)
	out := pipelineapi.TrialEnd{Records: end.Records, Rows: end.Rows, WarningDetails: end.Warnings}
	if end.Cut != "" {
		out.Cut = &end.Cut
	}
	return out, err
}

// trialTimes tells of the windows of a trial, at first, now and then, and at last.
type trialTimes struct{ next time.Time }

func (t *trialTimes) tell(d *pipeline.Definition, p *trial.Progress, tell func(pipelineapi.TrialEvent) error) error {
	now := time.Now()
	if !p.Last && now.Before(t.next) {
		return nil
	}
	t.next = now.Add(trialTimeEvery)
	clock, queries, all := p.Time()
	at := inspect.Time{Definition: *d, Now: instant(clock), Partitions: all, Steps: pipelines.Overview(queries, all), Samples: pipelines.Samples(all)}
	for i := range all {
		if !slices.Contains(at.Sources, all[i].Source) {
			at.Sources = append(at.Sources, all[i].Source)
		}
	}
	return tell(pipelineapi.TrialEvent{Name: "time", Data: apiTime(&at)})
}
