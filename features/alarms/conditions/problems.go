package conditions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// Problems says which messages a version of a rule could not use.
type Problems struct {
	// Skipped counts the events that were unreadable, had no key or no time, or made a condition fail.
	Skipped int64
	// Last names the newest such event and its fault, or says why the whole rule cannot run. It is empty if
	// there was no problem.
	Last string
	// Reason is the part of Last that describes the event's fault. Unreadable says that the event was not a
	// JSON object.
	Reason     string
	Unreadable bool
}

// problems keeps the parts of Problems.Last. A fleet may send nothing but messages that a rule skips, so
// the text is put together only when somebody asks for it.
type problems struct {
	fatal   string
	skipped int64

	turn         uint64 // of the evaluator
	flag, reason string
	sender       []byte
	arrival      windows.Tick
}

// maxReason limits the text about a fault, which may quote a payload or an expression.
const maxReason = 300

// skip counts the current event for a rule. flag names the setting that failed, and may be empty.
func (e *Evaluator) skip(r *rule, flag, reason string) {
	p := &r.problems
	if p.turn != e.turn || flag == "" { // both conditions may fail for one event
		p.skipped++
	}
	p.turn, p.flag, p.reason, p.arrival = e.turn, flag, reason, e.envelope.Enqueued
	p.sender = append(p.sender[:0], cut(e.envelope.DeviceID, maxReason)...)
}

// Problems returns the problems of a rule since the evaluator took its current version.
func (e *Evaluator) Problems(name string) Problems {
	r := e.byName[name]
	if r == nil {
		return Problems{}
	}
	p := &r.problems
	if p.skipped == 0 {
		return Problems{Last: p.fatal}
	}
	what, reason := "a record of "+e.topic, p.reason
	if e.topic == "" {
		what = fmt.Sprintf("a message of %q", p.sender)
	}
	if len(reason) > maxReason {
		reason = cut(reason, maxReason) + "…"
	}
	if p.flag != "" {
		reason = p.flag + ": " + reason
	}
	last := fmt.Sprintf("%s at %s was skipped: %s", what, p.arrival.Time().Format("2006-01-02T15:04:05.999Z"), reason)
	return Problems{Skipped: p.skipped, Last: last, Reason: reason, Unreadable: p.flag == ""}
}

// condition is the raising or the clearing condition of a rule.
type condition struct {
	bound
	operands []sql.Operand
}

func newCondition(x *expression) condition {
	if x == nil {
		return condition{}
	}
	// The SQL compiler reads true and false as fields with a fallback, but they are not values of an alarm.
	return condition{bound{x: x}, slices.DeleteFunc(x.Operands(), func(o sql.Operand) bool {
		return strings.EqualFold(o.Text, "true") || strings.EqualFold(o.Text, "false")
	})}
}

// mismatch returns why the condition was NULL although the event has all of its operands, or "". A
// comparison such as 'hot' > 30 is NULL without an error, and the rule would never be raised.
func (c *condition) mismatch() string {
	var suspect *sql.Operand
	for i := range c.operands {
		switch o := &c.operands[i]; c.env.Operand(o).Kind() {
		case windows.Null:
			return ""
		case windows.String, windows.Record, windows.Array:
			if suspect == nil {
				suspect = o
			}
		}
	}
	if suspect == nil {
		return ""
	}
	return "the condition is NULL although no field is missing; check the types of the values, such as " +
		suspect.Text + " = " + string(appendShort(nil, c.env.Operand(suspect), leastValueBytes))
}
