package conditions

import (
	"slices"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// newSeriesCheck returns a check with many slots, because battery sensors can be hours apart.
func newSeriesCheck() twoseries.Check {
	return twoseries.Check{Topics: mqtttopic.Series{Wary: true, Slots: 1 << 16}}
}

// watchSeries notes a field of the current event whose alarm also gets another series. decisive says that the
// event can change the rule's alarm.
func (e *Evaluator) watchSeries(r *rule, decisive bool) {
	if e.mqttTopic == "" && !e.inspectsBatch {
		return
	}

	event := twoseries.EventOf(&e.envelope, e.messages, e.mqttTopic, e.text)
	if !e.inspectsBatch {
		event.Number = 0
	}

	lasting := &r.problems.lasting
	if lasting.suspect.IsSplit(&event) {
		lasting.forgetSeries()
	}
	if !decisive {
		return
	}

	if finding, found := inspect(&e.series, twoseries.Scope(r.tracked.Name, r.key.text), &event, &r.when, &r.clear); found {
		finding.Arrival = e.envelope.Enqueued
		lasting.fresh.Add(&finding)
		lasting.suspect.Note(&finding, &event)
	}
}

// admitsBatch reports whether the events of the current message are compared with each other.
func (e *Evaluator) admitsBatch() bool {
	if minute := e.envelope.Enqueued / windows.Minute; minute > e.quotaMinute {
		e.batchQuota, e.quotaMinute = twoseries.Quota{}, minute
	}
	return e.topic == "" && e.batchQuota.Take(e.envelope.DeviceID)
}

func inspect(check *twoseries.Check, scope uint64, e *twoseries.Event, conditions ...*condition) (finding remark.Event, found bool) {
	for _, c := range conditions {
		if c.series != nil && !found {
			finding, found = check.Inspect(c.series, scope, c.env, e)
		}
	}
	return finding, found
}

// isDecisive reports whether a message can raise or clear an alarm, or stop its timer. A series for which the
// conditions do none of that is harmless.
func isDecisive(rule *alarm.Rule, when, clears tracker.Truth) bool {
	isEndedByFalse := rule.Clear == "" || rule.For != ""
	return when == tracker.True || clears == tracker.True || (when == tracker.False && isEndedByFalse)
}

// forgetSeries removes the remarks about two series, because their cause is gone.
func (l *lastingRemarks) forgetSeries() {
	isAboutSeries := func(c remark.Count) bool { return c.Kind == remark.OtherTopic || c.Kind == remark.SameTime }
	l.fresh.Counts = slices.DeleteFunc(l.fresh.Counts, isAboutSeries)
	l.week.Days = slices.DeleteFunc(l.week.Days, isAboutSeries)
	l.suspect = twoseries.Suspect{}
}

// SeriesWarnings names the fields of a rule that have two series in the recent messages. selects reports whether
// the rule selects a device, and is asked only about such a device. The sample may be nil.
func SeriesWarnings(rule alarm.Rule, sample *fields.Sample, selects func(deviceID string) bool) []string {
	c, err := Compile(rule)
	if err != nil || sample == nil || c.when == nil {
		return nil
	}

	var p planner
	when, clear, key := newCondition(c.when), newCondition(c.clear), derived{bound: bound{x: c.key}}
	p.bind(&when.bound)
	p.bind(&clear.bound)
	p.bind(&key.bound)
	scanner, check := p.newScanner(), newSeriesCheck()

	tally := sample.TwoSeries(scanner, func(e *twoseries.Event) (remark.Event, bool) {
		if key.x != nil {
			key.problem = ""
			key.setKey(key.x.Value(key.env))
		}
		if key.problem != "" || !isDecisive(&rule, when.truth(), clear.truth()) {
			return remark.Event{}, false
		}

		finding, found := inspect(&check, twoseries.Scope("", key.text), e, &when, &clear)
		return finding, found && selects(e.Sender)
	})
	return tally.RuleLines("when: among the recent messages, ")
}

// truth evaluates a condition, which may be missing, for the event that was scanned last.
func (c *condition) truth() tracker.Truth {
	if c.x == nil {
		return tracker.Null
	}

	switch value, known := c.x.Truth(c.env); {
	case value:
		return tracker.True
	case known:
		return tracker.False
	}
	return tracker.Null
}

// newScanner returns a scanner for the bound expressions, and gives those their environments.
func (p *planner) newScanner() *sql.Scanner {
	queries := make([]*sql.Query, len(p.bound))
	for i, b := range p.bound {
		queries[i] = b.x.Query
	}

	scanner := sql.NewScanner(queries...)
	for i, b := range p.bound {
		b.env = scanner.Env(i)
	}
	return scanner
}
