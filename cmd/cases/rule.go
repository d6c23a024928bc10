package cases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// ruleRun is one run of a case that tests an alarm rule. It fills a trial.Result, so that the events are
// compared and printed like the rows of a query.
type ruleRun struct {
	*Outcome
	rule    alarm.Rule
	source  string
	replay  *replay.Replay
	changes []twinChange // that have not been applied
}

// twinChange is a version of a twin with its owner.
type twinChange struct {
	twinVersion
	ref device.Ref
}

// runRule runs a case that has a rule, and returns what the events are compared with.
func (o *Outcome) runRule(ctx context.Context, lenient bool) ([]Expectation, error) {
	c := o.Case
	rule, err := c.prepareRule()
	if err != nil {
		return nil, err
	}
	r, err := o.newRuleRun(replay.Options{Rule: rule})
	if err != nil {
		return nil, err
	}
	records, err := r.records(lenient)
	if err == nil {
		err = r.loadTwins()
	}
	if err != nil {
		return nil, err
	}
	o.Result = &trial.Result{}
	events, err := r.run(ctx, records)
	if err != nil {
		return nil, err
	}
	o.Result.Remarks = r.replay.Remarks()
	expect := c.Expect[0]
	expect.Output = alarm.DefaultEventsTopic
	o.Result.Outputs = map[string][]trial.Row{expect.Output: eventRows(events, &expect)}
	return []Expectation{expect}, nil
}

func (o *Outcome) newRuleRun(options replay.Options) (r *ruleRun, err error) {
	options.MaxEvents = trial.DefaultMaxRows
	r = &ruleRun{Outcome: o, rule: options.Rule, source: conditions.Source(options.Rule)}
	r.replay, err = replay.New(options)
	return r, err
}

// prepareRule returns the checked rule of a case, or what keeps the case from running.
func (c *Case) prepareRule() (alarm.Rule, error) {
	rule := *c.Rule
	rule.Name = cmp.Or(rule.Name, "rule")
	rule, err := conditions.Check(rule)
	switch {
	case c.queryKey != "":
		return rule, fmt.Errorf("the key %q applies only to a query, but the test case has a rule; remove the key, or move it below the key 'rule'", c.queryKey)
	case err != nil:
		return rule, fmt.Errorf("rule: %s", err.Error()) // unwrapped, it would read as an error of a query
	case len(c.Expect) == 0:
		return rule, errors.New("the test case has no expected events; list them under expect, or write expect: [] if you expect none")
	case len(c.Expect) > 1 || c.Expect[0].Output != "" && c.Expect[0].Output != alarm.DefaultEventsTopic:
		return rule, fmt.Errorf("expect: a rule has only the output %s; list the events directly under expect", alarm.DefaultEventsTopic)
	}
	c.Definition = pipeline.Default() // a rule reads JSON, whatever the flags say about queries
	return rule, nil
}

// records returns the records of the case in the order of their arrival. The offset of a record is its
// index in the input.
func (r *ruleRun) records(lenient bool) ([]trial.Record, error) {
	c := r.Case
	if len(c.Inputs) == 0 {
		return nil, errors.New("the test case has no inputs; list the messages under inputs, or write inputs: [] for none")
	}
	in := c.Inputs[0]
	if name := cmp.Or(in.From, in.Name, r.source); len(c.Inputs) > 1 || !strings.EqualFold(name, r.source) {
		return nil, fmt.Errorf("inputs: the rule reads only %s; list the records directly under inputs", r.source)
	}
	listed := in.ArrivalBy == "" // the records arrive in the order of the list
	if in.ArrivalBy = cmp.Or(in.ArrivalBy, r.rule.TimestampBy); in.ArrivalBy == "" && len(in.Text)+len(in.File) > 0 && r.rule.For+r.rule.Silent+r.rule.NoData+r.rule.ClearFor+r.rule.ClearAfter != "" {
		return nil, errors.New("the rule depends on time, but the records have no arrival times; set arrival_by to the field that holds them")
	}
	records, lines, err := in.records(&trial.Source{Name: r.source, Devices: r.rule.ReadsDevices()}, c, nil, lenient)
	if err != nil {
		return nil, fmt.Errorf("cannot load the test input '%s': %w", r.source, err)
	}
	r.origins[r.source] = origin{&in.Content, lines}
	last := cmp.Or(c.From, trial.Start)
	if at := slices.IndexFunc(records, func(r trial.Record) bool { return r.Arrival != windows.Unset }); at >= 0 {
		last = records[at].Arrival
	}
	for i := range records {
		record := &records[i]
		switch {
		case in.ArrivalBy == "" && record.Arrival == windows.Unset:
			record.Arrival = last + trial.Step
		case listed || record.Arrival == windows.Unset: // an unreadable record has no time
			record.Arrival = max(record.Arrival, last)
		}
		record.Offset, last = int64(i), record.Arrival
	}
	slices.SortStableFunc(records, func(a, b trial.Record) int { return cmp.Compare(a.Arrival, b.Arrival) })
	return records, nil
}

func (r *ruleRun) loadTwins() error {
	if r.Case.Twins == nil {
		if r.replay.NeedsTwins() {
			return errors.New("the rule reads $twin or selects devices, but the test case has no twins; set the key 'twins' to a list or a file of twins")
		}
		return nil
	}
	twins, err := r.Case.loadTwins()
	r.setTwins(twins)
	return err
}

func (r *ruleRun) setTwins(twins twinVersions) {
	for ref, versions := range twins {
		for _, v := range versions {
			r.changes = append(r.changes, twinChange{v, ref})
		}
	}
	slices.SortFunc(r.changes, func(a, b twinChange) int {
		return cmp.Or(cmp.Compare(a.from, b.from), strings.Compare(a.ref.Device, b.ref.Device), strings.Compare(a.ref.Module, b.ref.Module))
	})
}

// run applies the rule, the twins and the records in the order of time, and returns the events.
func (r *ruleRun) run(ctx context.Context, records []trial.Record) ([]trial.Record, error) {
	from, until := r.span(records)
	if until < from {
		return nil, fmt.Errorf("until: the test ends at %s, before the rule is applied at %s; choose a later time", until, from)
	}
	r.replay.Start(from)
	for i := range records {
		if records[i].Arrival < from || records[i].Arrival > until {
			continue
		}
		if err := cmp.Or(ctx.Err(), r.changeTwins(from, records[i].Arrival), r.apply(&records[i])); err != nil {
			return nil, err
		}
	}
	if err := r.changeTwins(from, until); err != nil {
		return nil, err
	}
	return eventRecords(r.replay.Finish(until))
}

// span returns when the rule is applied and when the test ends. By default, that is at the first record, and
// after all timers have fired.
func (r *ruleRun) span(records []trial.Record) (from, until windows.Tick) {
	from = cmp.Or(r.Case.From, trial.Start)
	last := from
	if len(records) > 0 {
		from = cmp.Or(r.Case.From, records[0].Arrival)
		last = max(from, records[len(records)-1].Arrival)
	}
	if n := len(r.changes); n > 0 {
		last = max(last, r.changes[n-1].from)
	}
	spans := r.rule.Spans()
	timers := spans.For + spans.Silent + spans.NoData + spans.OutOfOrder + spans.ClearFor + spans.ClearAfter
	return from, cmp.Or(r.Case.Until, min(last+windows.Ticks(timers)+windows.Hour, windows.MaxTick))
}

// changeTwins applies the versions of twins that hold by a time. Those from before the start count from it.
func (r *ruleRun) changeTwins(start, until windows.Tick) error {
	for ; len(r.changes) > 0 && r.changes[0].from <= until; r.changes = r.changes[1:] {
		if err := r.replay.SetTwin(r.changes[0].ref, r.changes[0].twin, max(r.changes[0].from, start)); err != nil {
			return err
		}
	}
	return nil
}

// apply gives a record to the rule, and notes what the rule has skipped or ignored of it.
func (r *ruleRun) apply(record *trial.Record) error {
	skipped, ignored := r.replay.Problems().Skipped, r.replay.Ignored()
	if err := r.replay.Apply(0, &partition.Record{Offset: record.Offset, Arrival: record.Arrival, Key: record.Key, Value: record.Payload, Headers: record.Headers}); err != nil {
		return err
	}
	p, now := r.replay.Problems(), r.replay.Ignored()
	refusal := trial.Refusal{Source: r.source, Record: int(record.Offset), Reason: partition.ReasonRowError, Detail: p.Reason}
	if p.Unreadable {
		refusal.Reason = partition.ReasonMalformed
	}
	for refusal.Event = range int(p.Skipped - skipped) {
		r.Result.Refused = append(r.Result.Refused, refusal)
	}
	late := trial.Refusal{Source: r.source, Record: int(record.Offset), Reason: partition.ReasonOutOfOrder}
	if now.Early > ignored.Early {
		late.Reason = partition.ReasonEarly
	}
	if now != ignored {
		r.Result.Late = append(r.Result.Late, late)
	}
	return nil
}
