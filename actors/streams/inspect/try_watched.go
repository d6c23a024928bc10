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

// Bounds of trials that are watched. What is beyond them is cut, not refused.
const (
	tryReading    = 8 * time.Second
	maxTriedWrite = 64 << 20 // bytes of rows
)

// Reasons for which a trial ended early.
const (
	cutRecords = "records"
	cutMemory  = "memory"
	cutTime    = "time"
)

// TrialEnd is what a trial came to.
type TrialEnd struct {
	Records, Rows int
	Cut           string // why there could be more: records, memory or time; "": there is nothing more
	Warnings      []pipeline.Warning
}

// TryWatched is Try for who looks on: tell gets what is written as it comes. Where there are
// more records than a trial takes, it runs up to the instant that it has all partitions until.
// An error of tell ends the trial and is returned.
func (ins *Inspector) TryWatched(ctx context.Context, d pipelines.Definition, since time.Time, tell func(*trial.Progress) error) (TrialEnd, error) {
	var end TrialEnd
	running, stop := context.WithTimeoutCause(ctx, tryTimeout, errTrialTimeout)
	defer stop()
	o, sources, err := ins.trialOf(running, d)
	if err != nil {
		return end, err
	}
	end.Warnings = ins.dryRunWarnings(running, d)
	reading, cancel := context.WithTimeout(ctx, tryReading)
	defer cancel()
	for i, s := range sources {
		share := prefix{ctx: reading, left: budget{maxTried / len(sources), maxTriedBytes / len(sources)}, until: o.Until}
		records, partitions, err := ins.recordsSince(running, s, since, &share)
		if err != nil {
			return end.after(running, err)
		}
		if share.cut != "" {
			end.Cut, o.Until = share.cut, share.until
		}
		for _, earlier := range sources[:i] {
			o.Inputs[earlier.Name] = upTo(o.Inputs[earlier.Name], o.Until)
		}
		o.Inputs[s.Name], o.Partitions = upTo(records, o.Until), max(o.Partitions, partitions)
	}
	warnings, err := ins.addTwins(running, &o)
	if err != nil {
		return end.after(running, err)
	}
	end.Warnings = append(end.Warnings, warnings...)
	var written int
	o.Watch = func(p *trial.Progress) error {
		end.Records = p.Records
		for _, rows := range p.Result.Outputs {
			end.Rows += len(rows)
			for i := range rows {
				written += len(rows[i].Key) + len(rows[i].Value)
			}
		}
		if err := tell(p); err != nil {
			return err
		}
		if written > maxTriedWrite {
			return trial.ErrMemory
		}
		return nil
	}
	result, err := trial.RunContext(running, o)
	if result != nil {
		end.Warnings = append(end.Warnings, streams.SourceWarnings(result.Remarks)...)
	}
	return end.after(running, err)
}

// after returns the end of a trial that has returned err. A bound that was reached is a cut, not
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

// errCut ends the reading of a partition at its bounds.
var errCut = errors.New("enough")

// prefix reads a topic as far as it may, and notes up to which arrival that is whole. Each
// partition may use up its part of what is left.
type prefix struct {
	ctx        context.Context // reading ends with it
	left, part budget
	last       windows.Tick // newest arrival in the partition at hand
	until      windows.Tick
	cut        string
}

func (p *prefix) begin(since windows.Tick, partitions int32) {
	p.last, p.part = since, budget{p.left.records / int(partitions), p.left.bytes / int(partitions)}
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
		p.part = budget{p.part.records - 1, p.part.bytes - size}
		p.left = budget{p.left.records - 1, p.left.bytes - size}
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
