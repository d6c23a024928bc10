package conditions

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Problems says which messages a version of a rule could not use.
type Problems struct {
	// Skipped counts the events that were unreadable, had no key or no time, or made a condition fail.
	Skipped int64
	// Reason describes the fault of the newest such event. Unreadable says that the event was not a JSON object.
	Reason     string
	Unreadable bool
	// Fatal says why the whole rule cannot run, or is empty.
	Fatal string
}

// problems has the parts of Problems, and the rule's remarks.
type problems struct {
	fatal   string
	skipped int64
	remarks remark.Recent
	lasting lastingRemarks

	turn         uint64 // of the evaluator
	flag, reason string
	mismatch     bool // the current condition has met a value of the wrong type
}

// lastingRemarks counts the values of a second series, and the messages whose event time was out of
// order. A rule's other remarks last for minutes, but battery sensors can be hours apart, and a gateway
// uploads its backlog only once.
type lastingRemarks struct {
	fresh   remark.Tally // not yet in week
	week    remark.Week
	suspect twoseries.Suspect
}

// maxReason limits the text about a fault, which may quote a payload or an expression.
const maxReason = 300

// note counts a remark about the current event for a rule.
func (e *Evaluator) note(r *rule, event remark.Event) {
	event.Sender, event.Arrival = partition.Text(e.record.Key), e.envelope.Enqueued
	if event.Kind == remark.OutOfOrder || event.Kind == remark.Early || event.Kind == remark.StaleClear {
		r.problems.lasting.fresh.Add(&event)
		return
	}
	r.problems.remarks.Add(&event)
}

// bindRemarks makes a condition report to its rule.
func (e *Evaluator) bindRemarks(r *rule, c *condition) {
	if c.x == nil {
		return
	}
	c.env.Remarks = func(event remark.Event) {
		r.problems.mismatch = r.problems.mismatch || event.Kind == remark.Mismatch
		if e.turn != e.latestTurn { // the remarks count messages
			e.note(r, event)
		}
	}
}

// skip counts the current event as skipped by a rule. flag names the setting that failed, and may be empty.
// A cause without a kind has been noted already.
func (e *Evaluator) skip(r *rule, flag string, cause remark.Event) {
	p := &r.problems
	if p.turn != e.turn || flag == "" { // both conditions may fail for one event
		if p.skipped++; cause.Kind != "" {
			e.note(r, cause)
		}
	}
	p.turn, p.flag, p.reason = e.turn, flag, cause.Text
}

// Problems returns the problems of a rule since the evaluator took its current version.
func (e *Evaluator) Problems(name string) Problems {
	r := e.byName[name]
	if r == nil {
		return Problems{}
	}
	p := &r.problems
	if p.skipped == 0 {
		return Problems{Fatal: p.fatal}
	}
	reason := p.reason
	if len(reason) > maxReason {
		reason = cut(reason, maxReason) + "…"
	}
	if p.flag != "" {
		reason = p.flag + ": " + reason
	}
	return Problems{Skipped: p.skipped, Reason: reason, Unreadable: p.flag == ""}
}

// Remarks returns what a rule has recently not used as it was sent. See [remark.Recent] for when to call it.
// The tally includes the events that [Evaluator.LastingRemarks] has not taken, which is all of them in a replay.
func (e *Evaluator) Remarks(name string, now windows.Tick) remark.Tally {
	if r := e.byName[name]; r != nil {
		sum := r.problems.remarks.Sum(now)
		sum.Merge(r.problems.lasting.fresh)
		return sum
	}
	return remark.Tally{}
}

// LastingRemarks returns the warnings that last for about a day after their cause.
// Call it several times a minute, because it dates the new events.
func (e *Evaluator) LastingRemarks(name string, now windows.Tick) []string {
	const shownFor = 26 * windows.Hour // a daily upload is not always on time
	r := e.byName[name]
	if r == nil {
		return nil
	}
	l := &r.problems.lasting
	l.week.Advance(l.fresh, now)
	l.fresh = remark.Tally{}
	sum := l.week.Sum()
	sum.Counts = slices.DeleteFunc(sum.Counts, func(c remark.Count) bool { return c.Last < now-shownFor })
	return sum.RuleLines(remark.ThisWeek)
}

// condition is the raising or the clearing condition of a rule.
type condition struct {
	bound
	operands []sql.Operand
	series   *twoseries.Reader // nil if no field can have two series
}

func newCondition(x *expression) condition {
	if x == nil {
		return condition{}
	}
	// The SQL compiler reads true and false as fields with a fallback, but they are not values of an alarm.
	return condition{bound{x: x}, slices.DeleteFunc(x.Operands(), func(o sql.Operand) bool {
		return strings.EqualFold(o.Text, "true") || strings.EqualFold(o.Text, "false")
	}), twoseries.NewRuleReader(x.Query)}
}
