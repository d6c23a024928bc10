package conditions

import (
	"bytes"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// TwinChange says that the twin of a device or module may have other values than before.
type TwinChange struct {
	Ref device.Ref
	// At must not be later than the arrival of the sender's next message.
	At windows.Tick
	// Before is nil if the twin is new, or if Survey is set.
	Before *Sender
	After  Sender
	// Survey says that the twin was only looked at; see [tracker.Survey].
	Survey bool
}

// FollowsTwin reports whether a change of the twin evaluates the rule: its conditions read the twin, and
// can do without a message. A rule with a key of its own also needs a key that the twin gives.
func (c *Compiled) FollowsTwin(remembers bool) bool {
	reads := func(x *expression) bool { return x != nil && x.Query.ReadsTwin() }
	return (reads(c.when) || reads(c.clear)) && !readsMessage(c.key) && (remembers || !readsMessage(c.when) && !readsMessage(c.clear))
}

// FollowsTwin is [Compiled.FollowsTwin] for one of the evaluator's rules.
func (e *Evaluator) FollowsTwin(name string) bool {
	r := e.byName[name]
	return r != nil && r.twinColumns != nil
}

// FollowsTwins reports whether [Evaluator.ApplyTwin] can have an effect.
func (e *Evaluator) FollowsTwins() bool { return len(e.following) > 0 }

func (e *Evaluator) planTwinChanges() {
	e.following = nil
	for _, r := range e.watching {
		if r.twinColumns = nil; !r.compiled.FollowsTwin(r.remember > 0) {
			continue
		}
		for _, column := range r.compiled.twinColumns() {
			r.twinColumns = append(r.twinColumns, slices.IndexFunc(e.twinPaths, func(path []string) bool { return slices.Equal(path, column.path) }))
		}
		e.following = append(e.following, r)
	}
}

// ApplyTwin evaluates the rules that follow twins, as if the device had sent a message without fields. It
// leaves out the rules for which nothing has changed, because such a message could raise an alarm again
// that a user has cleared.
func (e *Evaluator) ApplyTwin(number int32, c *TwinChange) {
	if !e.FollowsTwins() {
		return
	}
	e.record, e.sender, e.cause = &partition.Record{Arrival: c.At, Key: []byte(c.Ref.Device)}, c.After, tracker.TwinChange
	if c.Survey {
		e.cause = tracker.Survey
	}
	e.describe(number)
	e.envelope.ModuleID = c.Ref.Module
	_ = e.scanner.Read([]byte("{}"), &e.envelope) // the text is valid
	e.turn++
	for _, r := range e.following {
		// The devices of one key would take turns at raising and clearing its alarm in each survey.
		if e.concerns(r) && r.changedBy(c) && (!c.Survey || r.key.x == nil) {
			e.observeTwin(r)
		}
	}
	e.record = nil
}

// readsOnlyTwin reports whether the twin alone gives the value of an expression, which may be nil.
func readsOnlyTwin(x *expression) bool {
	if x == nil {
		return false
	}
	return x.Query.ReadsTwin() && !x.ReadsMessage("") && !x.ReadsSenderID()
}

// EndVacantKeys ends an alarm if its key comes from the twin, and no selected device has that key.
// No message could clear such an alarm. eachSender must visit all twins.
func (e *Evaluator) EndVacantKeys(at windows.Tick, eachSender func(visit func(Sender))) {
	for _, tracked := range e.tracker.Rules() {
		r := e.byName[tracked.Name]
		if r == nil || r.compiled == nil || (tracked.Idle() && tracked.Senders() == nil) || !readsOnlyTwin(r.key.x) {
			continue
		}
		keys := map[string]bool{}
		eachSender(func(s Sender) {
			e.sender, e.envelope.Twin, e.envelope.Readings = s, s.Twin, nil
			_ = e.scanner.Read([]byte("{}"), &e.envelope) // the text is valid
			e.turn++
			if e.concerns(r) {
				e.deriveKey(r.key)
				keys[strings.Clone(r.key.text)] = true
			}
		})
		e.tracker.KeepKeys(tracked, keys, at)
	}
}

// changedBy reports whether a change has made the rule select the device, or has altered a column of the rule.
func (r *rule) changedBy(c *TwinChange) bool {
	if c.Before == nil || r.selector >= 0 && !c.Before.selects(r.selector) {
		return true
	}
	return slices.ContainsFunc(r.twinColumns, func(i int) bool { return !bytes.Equal(c.Before.column(i), c.After.column(i)) })
}

func (s *Sender) selects(selector int) bool {
	return selector < len(s.Selected) && s.Selected[selector]
}

// column returns a twin column as JSON.
func (s *Sender) column(i int) []byte {
	if s.Twin == nil {
		return []byte("null")
	}
	return jsontext.AppendValue(nil, &s.Twin[i])
}

// observeTwin is observe for a twin. In event time, the change belongs to the newest remembered reading.
func (e *Evaluator) observeTwin(r *rule) {
	if e.deriveKey(r.key); r.key.problem != "" {
		return
	}
	now, m := max(e.envelope.Enqueued, windows.TickOf(r.applied)), r.memory
	if e.observation.Time = windows.Unset; m == nil {
		e.judge(r, now)
		return
	}
	values, stored := m.table.Recall(r.key.text, now)
	m.load(values, stored)
	m.now = now
	for _, f := range m.fields {
		if m.time != nil && f.value != nil && f.at > e.observation.Time {
			e.observation.Time, m.now = f.at, f.at+max(now-stored, 0)
		}
	}
	e.judgeWithLastValues(r, now)
}
