package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Bounds of one trial, which is held in memory. The admin API limits how many run at a time.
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

// ErrTooMuch: a trial would read more than fits.
var ErrTooMuch = fmt.Errorf("the dry run would read too many records%.0w", device.ErrArgument)

// errTrialTimeout is the cause of the end of a trial's context after tryTimeout.
var errTrialTimeout = fmt.Errorf("the dry run did not finish within %s; choose a later start time, or use a longer window hop or longer timer delays%.0w", tryTimeout, device.ErrArgument)

// Tried is the result of Try.
type Tried struct {
	Outputs       map[string][]trial.Row // the first rows of each output
	More          map[string]int         // how many rows of an output follow those
	Refused, Late []trial.Refusal        // the first of each kind
	Logs          []trial.LogLine
	Warnings      []pipeline.Warning

	bytes int // of the rows in Outputs
}

// keep adds what a trial has written, as far as the bounds allow.
func (t *Tried) keep(p *trial.Progress) error {
	for topic, rows := range p.Result.Outputs {
		kept := t.Outputs[topic]
		for _, r := range rows {
			size := len(r.Key) + len(r.Value)
			if t.More[topic] > 0 || len(kept) == maxKeptRows || t.bytes+size > maxKeptBytes {
				t.More[topic]++
				continue
			}
			r.Key, r.Value = slices.Clone(r.Key), slices.Clone(r.Value) // or one row would hold on to all rows of its step
			kept, t.bytes = append(kept, r), t.bytes+size
		}
		t.Outputs[topic] = kept
	}
	t.Refused = append(t.Refused, p.Result.Refused[:min(len(p.Result.Refused), maxKeptRefusals-len(t.Refused))]...)
	t.Late = append(t.Late, p.Result.Late[:min(len(p.Result.Late), maxKeptRefusals-len(t.Late))]...)
	t.Logs = append(t.Logs, p.Result.Logs...) // the trial bounds them
	return nil
}

// Try runs a definition over the records of its sources since a time and returns its rows. It
// writes nothing, and no pipeline knows of it. Windows that are open now give no rows. A trial
// beyond the bounds is an error that wraps device.ErrArgument.
func (ins *Inspector) Try(ctx context.Context, d pipelines.Definition, since time.Time) (*Tried, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, tryTimeout, errTrialTimeout)
	defer cancel()
	t, err := ins.try(ctx, d, since)
	switch {
	case err != nil && errors.Is(context.Cause(ctx), errTrialTimeout):
		return nil, errTrialTimeout
	case errors.Is(err, trial.ErrMemory):
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	return t, err
}

func (ins *Inspector) try(ctx context.Context, d pipelines.Definition, since time.Time) (*Tried, error) {
	o, sources, err := ins.trialOf(ctx, d)
	if err != nil {
		return nil, err
	}
	left := budget{maxTried, maxTriedBytes}
	for _, s := range sources {
		records, partitions, err := ins.recordsSince(ctx, s, since, &left)
		if err != nil {
			return nil, err
		}
		o.Inputs[s.Name], o.Partitions = records, max(o.Partitions, partitions)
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

// trialOf returns the options of a trial up to the present, without records yet, and the sources
// that it reads. It refuses sources that must not be read.
func (ins *Inspector) trialOf(ctx context.Context, d pipelines.Definition) (trial.Options, []trial.Source, error) {
	d = d.EnsureDefaults()
	d.Rules = cmp.Or(d.Rules, catalog.OlderRules(d, ins.catalog.Stored(d.Name), windows.NewestRules))
	queries, err := pipelines.Compile(&d, false)
	if err == nil {
		err = cmp.Or(pipelines.RefuseTopics(&d, queries, ins.catalog.Unreadable), ins.catalog.RefuseRegistry(&d, queries))
	}
	if err == nil {
		d, err = ins.withRows(ctx, d)
	}
	return trial.Options{
		Definition: d, Inputs: map[string][]trial.Record{}, Partitions: 1, Until: windows.TickOf(ins.Group.Now()),
		MaxRows: math.MaxInt, MaxBytes: maxTriedStep, MaxState: maxTriedState, Functions: ins.Functions, Chains: ins.runner.ChainsOfTrial(ctx, &d, queries),
		Schemas: ins.Schemas.Schemas(ctx, d.Registry), ListeningSince: ins.ListeningSince,
	}, trial.SourcesOf(queries), err
}

// allowance says how much of a topic is read.
type allowance interface {
	// begin is told of each partition; so many are left, this one included.
	begin(since windows.Tick, partitions int32)
	// take is asked before each record. errCut ends the partition, any other error all.
	take(arrival windows.Tick, size int) error
}

// budget is what may still be read.
type budget struct{ records, bytes int }

func (*budget) begin(windows.Tick, int32) {}

func (b *budget) take(_ windows.Tick, size int) error {
	if b.records, b.bytes = b.records-1, b.bytes-size; b.records < 0 || b.bytes < 0 {
		return fmt.Errorf("%w: a dry run reads at most %d records or %d MiB; choose a later start time", ErrTooMuch, maxTried, maxTriedBytes>>20)
	}
	return nil
}

// recordsSince reads the topic of a source in the order of arrival.
func (ins *Inspector) recordsSince(ctx context.Context, s trial.Source, since time.Time, left allowance) (records []trial.Record, partitions int32, err error) {
	defer func() {
		if errors.Is(err, eventlog.ErrNoTopic) {
			err = fmt.Errorf("%w: %w", device.ErrNoObject, err)
		}
	}()
	topic := s.Name
	if s.Devices {
		topic = ins.Topics.DeviceLog
	}
	info, err := ins.Log.Topic(ctx, topic)
	if err != nil {
		return nil, 0, err
	}
	from, err := ins.Log.OffsetsSince(ctx, topic, since)
	if err != nil {
		return nil, 0, err
	}
	ends, err := ins.Log.Offsets(ctx, topic)
	if err != nil {
		return nil, 0, err
	}
	for p := range info.Partitions {
		left.begin(windows.TickOf(since), info.Partitions-p)
		err := ins.Log.ScanRange(ctx, topic, p, max(from[p], ends[p].Start), ends[p].Stable, func(r *eventlog.Record) error {
			size := len(r.Key) + len(r.Value)
			for _, h := range r.Headers {
				size += len(h.Key) + len(h.Value)
			}
			if err := left.take(windows.TickOf(r.Timestamp), size); err != nil {
				return err
			}
			one := trial.Record{Arrival: windows.TickOf(r.Timestamp), Partition: p, Offset: r.Offset, Key: slices.Clone(r.Key), Payload: slices.Clone(r.Value)}
			for _, h := range r.Headers {
				one.Headers = append(one.Headers, partition.Header{Key: h.Key, Value: slices.Clone(h.Value)})
			}
			records = append(records, one)
			return nil
		})
		if err != nil && !errors.Is(err, errCut) {
			return nil, 0, err
		}
	}
	slices.SortStableFunc(records, func(a, b trial.Record) int { return int(min(1, max(-1, a.Arrival-b.Arrival))) })
	return records, info.Partitions, nil
}

// withRows returns a definition for a trial, with the rows of all of its references. Those that
// the definition lacks are read from their topics, or are those of the stored pipeline of that name.
func (ins *Inspector) withRows(ctx context.Context, d pipelines.Definition) (_ pipelines.Definition, err error) {
	if err := ins.catalog.CheckReferences(&d); err != nil {
		return d, err
	}
	list := d.References.List()
	for i, r := range list {
		if list[i].Loaded = true; r.Topic != "" {
			list[i].File, list[i].Topic, list[i].Registry = "", "", ""
			list[i].Rows, err = ins.catalog.ReadReferenceTopic(ctx, &d, r)
		} else if v := ins.catalog.StoredVersion(&d, r); !r.Loaded && v != nil {
			list[i].Rows, err = ins.Tables.Rows(v)
		}
		if err != nil {
			return d, err
		}
	}
	d.References = pipeline.ReferencesOf(list...)
	return d, nil
}
