package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
)

const (
	// requestTimeout is how long a request waits for an owner. It outlasts a usual failover.
	requestTimeout = 10 * time.Second
	syncTimeout    = 3 * time.Second
	// answerMargin is how long before its deadline a request of many steps stops, so that the caller
	// learns how far it has come.
	answerMargin = 5 * time.Second
)

// ErrUnavailable says that no node could answer in time. It wraps [device.ErrUnavailable].
var ErrUnavailable = fmt.Errorf("the alarms are unavailable%.0w", device.ErrUnavailable)

// Status describes the rules that the engine has put into force.
type Status struct {
	Rules []RuleStatus
	// Problem says why alarms may be late or missing. Rules is empty if the engine cannot run at all.
	Problem string
}

// RuleStatus describes one rule.
type RuleStatus struct {
	tracker.RuleStatus
	// Skipped counts the messages that the rule could not use since the engine started.
	Skipped int64
	// SelectsNone says that the rule's Devices condition selects none of the hub's devices.
	SelectsNone bool
	// Problem says why the rule may miss alarms.
	Problem string
}

// List returns a page of the alarms. The caller must not change the page's alarms.
func (e *Engine) List(ctx context.Context, f tracker.Filter) (tracker.Page, error) {
	return e.In(nil).List(ctx, f)
}

// List is [Engine.List] for the view.
func (v View) List(ctx context.Context, f tracker.Filter) (tracker.Page, error) {
	if !v.engine.hasRules() {
		return tracker.Page{Alarms: []alarm.Alarm{}}, nil
	}
	r, err := v.engine.ask(ctx, &request{Op: opList, Group: v.group, Filter: f}, requestTimeout)
	return r.Page, err
}

// Status returns the status of the engine and its rules. The caller must not change the list of rules.
func (e *Engine) Status(ctx context.Context) (Status, error) { return e.In(nil).Status(ctx) }

// Status is [Engine.Status] for the view. In the view of a group, the rules have only counts.
func (v View) Status(ctx context.Context) (Status, error) {
	if !v.engine.hasRules() {
		return Status{}, nil
	}
	r, err := v.engine.ask(ctx, &request{Op: opStatus, Group: v.group}, requestTimeout)
	return r.Status, err
}

// Acknowledge acknowledges an active alarm, and returns the alarm when that is stored. An alarm that is
// acknowledged already stays as it is.
func (e *Engine) Acknowledge(ctx context.Context, rule, key, by, note string) (alarm.Alarm, error) {
	return e.In(nil).Acknowledge(ctx, rule, key, by, note)
}

// Acknowledge is [Engine.Acknowledge] for the view.
func (v View) Acknowledge(ctx context.Context, rule, key, by, note string) (alarm.Alarm, error) {
	r, err := v.engine.ask(ctx, &request{Op: opAcknowledge, Group: v.group, Rule: rule, Key: key, By: by, Note: note}, requestTimeout)
	return r.Alarm, err
}

// AcknowledgeAll acknowledges the active alarms of a rule, and returns how many were not acknowledged
// before. Many alarms take several commits, so an error says how many were acknowledged.
func (e *Engine) AcknowledgeAll(ctx context.Context, rule, by, note string) (count int, err error) {
	return e.In(nil).AcknowledgeAll(ctx, rule, by, note)
}

// AcknowledgeAll is [Engine.AcknowledgeAll] for the view.
func (v View) AcknowledgeAll(ctx context.Context, rule, by, note string) (count int, err error) {
	for {
		r, err := v.engine.ask(ctx, &request{Op: opAcknowledgeAll, Group: v.group, Rule: rule, By: by, Note: note}, requestTimeout)
		count += r.Count
		if deadline, ok := ctx.Deadline(); ok && err == nil && r.More && time.Until(deadline) < answerMargin {
			err = fmt.Errorf("there are too many alarms for one request; repeat it for the others%.0w", ErrUnavailable)
		}
		if err != nil && count > 0 {
			return count, fmt.Errorf("only %d of the alarms were acknowledged: %w", count, err)
		}
		if err != nil || !r.More {
			return count, err
		}
	}
}

// Clear clears an active alarm, and returns the alarm when that is stored.
func (e *Engine) Clear(ctx context.Context, c tracker.Clearing) (alarm.Alarm, error) {
	return e.In(nil).Clear(ctx, c)
}

// Clear is [Engine.Clear] for the view.
func (v View) Clear(ctx context.Context, c tracker.Clearing) (alarm.Alarm, error) {
	if c.Since.IsZero() { // a request is repeated if its answer is lost, and must not clear the next alarm then
		page, err := v.List(ctx, tracker.Filter{Rule: c.Rule, ExactKey: c.Key})
		if err != nil {
			return alarm.Alarm{}, err
		}
		for _, a := range page.Alarms {
			c.Since = a.Since
		}
	}
	r, err := v.engine.ask(ctx, &request{Op: opClear, Group: v.group, Rule: c.Rule, Key: c.Key, By: c.By, Note: c.Note, Since: c.Since}, requestTimeout)
	return r.Alarm, err
}

// Mute mutes one key of a rule, or the whole rule if key is empty, and returns when the mute ends. A
// duration of 0 ends a mute and returns the zero time.
func (e *Engine) Mute(ctx context.Context, rule, key string, d time.Duration) (until time.Time, err error) {
	r, err := e.ask(ctx, &request{Op: opMute, Rule: rule, Key: key, For: d}, requestTimeout)
	return r.Until, err
}

// Sync waits briefly until the engine has committed the changes of rules that were stored before the call.
// After an error, the changes still take effect later.
func (e *Engine) Sync(ctx context.Context) error {
	_, err := e.ask(ctx, &request{Op: opSync}, syncTimeout)
	if errors.Is(err, errNoAnswer) {
		return fmt.Errorf("the alarm rules are starting, or still reading earlier messages%.0w", ErrUnavailable)
	}
	return err
}

// Save returns when the engine has committed all that it has judged. It otherwise commits timers only now and then.
func (e *Engine) Save(ctx context.Context) error {
	if !e.hasRules() {
		return nil
	}
	_, err := e.ask(ctx, &request{Op: opSave}, requestTimeout)
	return err
}
