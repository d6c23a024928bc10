package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Bounds of one dry run, which is held in memory. The admin API limits how many run at a time.
const (
	maxTried      = 200_000  // records
	maxTriedBytes = 64 << 20 // of those, with keys and headers
	maxTriedState = 64 << 20 // bytes of open windows
	maxTriedStep  = 16 << 20 // bytes of the rows of one record, or of one tick of the clock
	tryTimeout    = 20 * time.Second

	// What Try keeps of the result; it only counts the other rows.
	maxKeptRows     = 10_000 // of each output
	maxKeptBytes    = 16 << 20
	maxKeptRefusals = 100 // of each kind
)

// ErrTooMuch means that a dry run would read more than its limits allow.
var ErrTooMuch = fmt.Errorf("the dry run would read too many records%.0w", device.ErrArgument)

// errTrialTimeout is the cause of the end of a dry run's context after tryTimeout.
var errTrialTimeout = fmt.Errorf("the dry run did not finish within %s; choose a later start time, or use a longer window hop or longer timer delays%.0w", tryTimeout, device.ErrArgument)

// Tried is the result of [Inspector.Try].
type Tried struct {
	Outputs       map[string][]trial.Row // the first rows of each output
	More          map[string]int         // how many rows of an output follow those
	Refused, Late []trial.Refusal        // the first of each kind
	Logs          []trial.LogLine
	Warnings      []pipeline.Warning

	bytes int // of the rows in Outputs
}

// keep adds what a dry run has written, as far as the bounds allow.
func (t *Tried) keep(p *trial.Progress) error {
	for topic, rows := range p.Result.Outputs {
		t.keepRows(topic, rows)
	}

	t.Refused = appendRefusals(t.Refused, p.Result.Refused)
	t.Late = appendRefusals(t.Late, p.Result.Late)
	t.Logs = append(t.Logs, p.Result.Logs...) // the dry run bounds them
	return nil
}

// keepRows keeps the rows of an output until a row does not fit, and counts the rest.
func (t *Tried) keepRows(topic string, rows []trial.Row) {
	kept := t.Outputs[topic]
	for _, r := range rows {
		size := len(r.Key) + len(r.Value)
		full := len(kept) == maxKeptRows || t.bytes+size > maxKeptBytes
		wouldLeaveGap := t.More[topic] > 0
		if full || wouldLeaveGap {
			t.More[topic]++
			continue
		}

		// Without a copy, one row would hold on to all rows of its step.
		r.Key = slices.Clone(r.Key)
		r.Value = slices.Clone(r.Value)
		kept = append(kept, r)
		t.bytes += size
	}
	t.Outputs[topic] = kept
}

// appendRefusals appends as many refusals as fit within maxKeptRefusals.
func appendRefusals(kept, more []trial.Refusal) []trial.Refusal {
	room := maxKeptRefusals - len(kept)
	return append(kept, more[:min(len(more), room)]...)
}

// Try runs a definition over the records of its sources since a time and returns its rows. It
// writes nothing, and no pipeline knows of it. Windows that are open now give no rows. A dry run
// beyond the bounds is an error that wraps device.ErrArgument.
func (ins *Inspector) Try(ctx context.Context, d pipelines.Definition, since time.Time) (*Tried, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, tryTimeout, errTrialTimeout)
	defer cancel()

	t, err := ins.try(ctx, d, since)
	switch {
	case err != nil && errors.Is(context.Cause(ctx), errTrialTimeout):
		// Whichever step was interrupted, the user needs the remedy for a timeout.
		return nil, errTrialTimeout

	case errors.Is(err, trial.ErrMemory):
		// The request is too large, which is no fault of the node.
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	return t, err
}

func (ins *Inspector) try(ctx context.Context, d pipelines.Definition, since time.Time) (*Tried, error) {
	o, sources, err := ins.trialOf(ctx, d)
	if err != nil {
		return nil, err
	}

	left := budget{records: maxTried, bytes: maxTriedBytes}
	for _, s := range sources {
		records, partitions, err := ins.recordsSince(ctx, s, since, &left)
		if err != nil {
			return nil, err
		}
		o.Inputs[s.Name] = records
		o.Partitions = max(o.Partitions, partitions)
	}

	warnings, err := ins.addTwins(ctx, &o)
	if err != nil {
		return nil, err
	}

	t := &Tried{Outputs: map[string][]trial.Row{}, More: map[string]int{}}
	o.Watch = t.keep
	result, err := trial.RunContext(ctx, o)
	if err != nil {
		return nil, err
	}

	t.Warnings = slices.Concat(ins.dryRunWarnings(ctx, d), warnings, streams.SourceWarnings(result.Remarks))
	return t, nil
}

// trialOf returns the options of a dry run up to the present, without records yet, and the sources
// that it reads. It refuses sources that must not be read.
func (ins *Inspector) trialOf(ctx context.Context, d pipelines.Definition) (trial.Options, []trial.Source, error) {
	d = d.EnsureDefaults()
	queries, err := pipelines.Compile(&d, false)
	if err == nil {
		err = cmp.Or(pipelines.RefuseTopics(&d, queries, ins.catalog.Unreadable), ins.catalog.RefuseRegistry(&d, queries))
	}
	if err == nil {
		d, err = ins.withRows(ctx, d)
	}

	o := trial.Options{
		Definition:     d,
		Inputs:         map[string][]trial.Record{},
		Partitions:     1,
		Until:          windows.TickOf(ins.Group.Now()),
		MaxRows:        math.MaxInt,
		MaxBytes:       maxTriedStep,
		MaxState:       maxTriedState,
		Functions:      ins.Functions,
		Chains:         ins.runner.ChainsOfTrial(ctx, &d, queries),
		Schemas:        ins.Schemas.Schemas(ctx, d.Registry),
		ListeningSince: ins.ListeningSince,
	}
	return o, trial.SourcesOf(queries), err
}

// withRows returns a definition for a dry run, with the rows of all of its references. Those that
// the definition lacks are read from their topics, or are those of the stored pipeline of that name.
func (ins *Inspector) withRows(ctx context.Context, d pipelines.Definition) (_ pipelines.Definition, err error) {
	if err := ins.catalog.CheckReferences(&d); err != nil {
		return d, err
	}

	list := d.References.List()
	for i, r := range list {
		list[i].Loaded = true

		switch {
		case r.Topic != "":
			// A dry run cannot follow a topic, so the topic's current rows take its place.
			list[i].File, list[i].Topic, list[i].Registry = "", "", ""
			list[i].Rows, err = ins.catalog.ReadReferenceTopic(ctx, &d, r)

		case !r.Loaded:
			// The request has no rows, so an apply would keep the stored rows.
			if v := ins.catalog.StoredVersion(&d, r); v != nil {
				list[i].Rows, err = ins.Tables.Rows(v)
			}
		}
		if err != nil {
			return d, err
		}
	}

	d.References = pipeline.ReferencesOf(list...)
	return d, nil
}
