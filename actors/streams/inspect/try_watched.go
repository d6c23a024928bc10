package inspect

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Bounds of dry runs that are watched. What is beyond them is cut, not refused.
const (
	tryReading    = 8 * time.Second
	maxTriedWrite = 64 << 20 // bytes of rows
)

// Reasons for which a dry run ended early.
const (
	cutRecords = "records"
	cutMemory  = "memory"
	cutTime    = "time"
)

// TrialEnd sums up a run of [Inspector.TryWatched].
type TrialEnd struct {
	Records, Rows int
	Cut           string // the limit that ended the run early: "records", "memory" or "time"; "" for a complete run
	Warnings      []pipeline.Warning
}

// TryWatched is like [Inspector.Try], but passes the rows to report as they are written. If the sources
// have too many records, it runs up to the last instant for which it has read all partitions.
// An error of report ends the dry run and is returned.
func (ins *Inspector) TryWatched(ctx context.Context, d pipelines.Definition, since time.Time, report func(*trial.Progress) error) (TrialEnd, error) {
	running, stop := context.WithTimeoutCause(ctx, tryTimeout, errTrialTimeout)
	defer stop()

	o, sources, err := ins.trialOf(running, d)
	if err != nil {
		return TrialEnd{}, err
	}
	end := TrialEnd{Warnings: ins.dryRunWarnings(running, d)}

	// Reading has a shorter timeout, so that time is left to run the records that were read.
	reading, cancel := context.WithTimeout(ctx, tryReading)
	defer cancel()
	end.Cut, err = ins.addPrefixes(running, reading, &o, sources, since)
	if err != nil {
		return end.after(running, err)
	}

	warnings, err := ins.addTwins(running, &o)
	if err != nil {
		return end.after(running, err)
	}
	end.Warnings = append(end.Warnings, warnings...)

	o.Watch = end.watch(report)
	result, err := trial.RunContext(running, o)
	if result != nil {
		end.Warnings = append(end.Warnings, streams.SourceWarnings(result.Remarks)...)
	}
	return end.after(running, err)
}

// addPrefixes gives a dry run the first records of each source, as many as fit and are read before
// reading ends. If it leaves records out, it moves o.Until back and returns the reason.
func (ins *Inspector) addPrefixes(running, reading context.Context, o *trial.Options, sources []trial.Source, since time.Time) (cut string, _ error) {
	total := budget{records: maxTried, bytes: maxTriedBytes}
	for i, s := range sources {
		share := prefix{ctx: reading, left: total.dividedBy(len(sources)), until: o.Until}
		records, partitions, err := ins.recordsSince(running, s, since, &share)
		if err != nil {
			return cut, err
		}

		o.Inputs[s.Name] = records
		o.Partitions = max(o.Partitions, partitions)
		if share.cut != "" {
			cut = share.cut
			o.Until = share.until
		}

		// All sources must end at the same instant, or the last rows would lack a part of their input.
		for _, read := range sources[:i+1] {
			o.Inputs[read.Name] = upTo(o.Inputs[read.Name], o.Until)
		}
	}
	return cut, nil
}

// watch returns a function for trial.Options.Watch that counts the progress in e, passes it to report,
// and ends a dry run that has written too much.
func (e *TrialEnd) watch(report func(*trial.Progress) error) func(*trial.Progress) error {
	written := 0
	return func(p *trial.Progress) error {
		e.Records = p.Records
		for _, rows := range p.Result.Outputs {
			e.Rows += len(rows)
			for i := range rows {
				written += len(rows[i].Key) + len(rows[i].Value)
			}
		}

		if err := report(p); err != nil {
			return err
		}
		if written > maxTriedWrite {
			return trial.ErrMemory
		}
		return nil
	}
}

// after returns the end of a dry run that has returned err. A bound that was reached is a cut, not
// an error.
func (e TrialEnd) after(running context.Context, err error) (TrialEnd, error) {
	switch {
	case errors.Is(err, trial.ErrMemory):
		e.Cut = cutMemory
	case err != nil && errors.Is(context.Cause(running), errTrialTimeout):
		e.Cut = cutTime
	default:
		return e, err
	}
	return e, nil
}

// prefix is the allowance that cuts a topic off at the limits. Each partition may use an equal share
// of what the earlier partitions have left.
type prefix struct {
	ctx   context.Context // reading ends with it
	left  budget          // for the rest of the topic
	part  budget          // for the rest of the current partition
	last  windows.Tick    // the arrival of the last record taken from the current partition
	until windows.Tick    // the arrival up to which all partitions were read
	cut   string          // why a partition was cut off, or ""
}

func (p *prefix) begin(since windows.Tick, partitions int32) {
	p.last = since
	p.part = p.left.dividedBy(int(partitions))
}

func (p *prefix) take(arrival windows.Tick, size int) error {
	switch {
	case p.ctx.Err() != nil:
		p.cut = cutTime
	case p.part.records == 0:
		p.cut = cutRecords
	case p.part.bytes < size:
		p.cut = cutMemory
	default:
		p.part.spend(size)
		p.left.spend(size)
		p.last = arrival
		return nil
	}

	p.until = min(p.until, p.last)
	return errCut
}

// upTo drops the records that arrived after an instant.
func upTo(records []trial.Record, until windows.Tick) []trial.Record {
	return slices.DeleteFunc(records, func(r trial.Record) bool { return r.Arrival > until })
}
