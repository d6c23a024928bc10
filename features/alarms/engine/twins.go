package engine

import (
	"cmp"
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/features/alarms/fleet"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

const (
	// followDistance is the least time between two looks for changed twins that no message waits for.
	followDistance = 100 * windows.Millisecond
	// twinsTimeout bounds the loading of the twins of all partitions.
	twinsTimeout = 2 * time.Minute
)

// twins is the part of a term that knows the twins of devices, and which rules select each device.
type twins struct {
	view      *fleet.View // nil if Options.Twins is
	selectors []int       // the view's index for each selector of the evaluator
	selected  []bool
	since     windows.Tick // when a rule that needs the view was last applied

	awaited    <-chan struct{} // closed when the twins that a message waits for may have arrived
	followedAt windows.Tick
	sweepAt    windows.Tick // when endVacantKeys may run again
	failure    error        // of the last call of the view
	reports    []deviceReport
	changes    []fleet.TwinChange
	reached    []windows.Tick // for each partition, the arrival of the last record that was applied
}

// deviceReport says that the rules that select a device may have changed.
type deviceReport struct {
	id string
	at windows.Tick
}

func (t *term) openTwins() {
	if t.o.Twins == nil {
		return
	}
	// The tracker learns of creations and deletions from the device log, because their order among the
	// messages matters. The view reports only which rules select a device.
	changed := func(id string, at time.Time) {
		t.twins.reports = append(t.twins.reports, deviceReport{id, max(windows.TickOf(at), t.twins.since)})
	}
	t.twins.reached = make([]windows.Tick, t.o.Partitions)
	t.twins.view = fleet.New(fleet.Options{
		Twins: t.o.Twins, Partitions: t.o.Partitions, MaxBytes: t.o.MaxBytes, Changed: changed,
		Follows:     func(rule string) bool { return t.feeds[0].evaluator.FollowsTwin(rule) },
		TwinChanged: func(c fleet.TwinChange) { t.twins.changes = append(t.twins.changes, c) },
	})
}

func (w *twins) active() bool { return w.view != nil && w.view.Active() }

// selects implements [tracker.Options.Selects].
func (w *twins) selects(r *tracker.Rule, deviceID string) bool {
	return w.view != nil && w.view.Selects(r.Devices, deviceID)
}

// adaptTwins makes the view serve the tracker's rules.
func (t *term) adaptTwins() {
	w := &t.twins
	if w.view == nil || len(t.feeds) == 0 {
		return
	}
	var rules []alarm.Stored
	for _, r := range t.tracker.Rules() {
		if rules = append(rules, r.Stored); fleet.Needed(&r.Rule) {
			w.since = max(w.since, min(windows.TickOf(r.Applied), t.now()))
		}
	}
	evaluator := t.feeds[0].evaluator
	if err := w.view.SetRules(rules, evaluator.TwinPaths()); err != nil {
		t.o.Logger.Warn("an alarm rule selects no device", "err", err)
	}
	w.selectors, w.followedAt, w.failure = w.selectors[:0], 0, nil
	for _, condition := range evaluator.Selectors() {
		w.selectors = append(w.selectors, w.view.Selector(condition))
	}
	w.selected = make([]bool, len(w.selectors))
}

// sender returns the twin and the selection of a message's device as of the message. It returns false if
// the message has to wait for them.
func (t *term) sender(ctx context.Context, f *feed, p int32, r *partition.Record) (s conditions.Sender, ok bool, err error) {
	w := &t.twins
	if w.view == nil {
		return s, true, nil
	}
	if w.awaited, w.failure = w.view.Await(ctx, p, r.Offset); w.failure != nil {
		f.retryAt = t.now() + retryDelay
	}
	if err := t.reportDevices(ctx); err != nil || w.failure != nil || w.awaited != nil {
		return s, false, err
	}
	return w.present(f, p, partition.Text(r.Key), partition.Text(r.Header(device.HeaderModule))), true, nil
}

// present returns the twin and the selection that the view has for a sender. They are valid until the next call.
func (w *twins) present(f *feed, p int32, id, module string) (s conditions.Sender) {
	if w.view == nil {
		return s
	}
	if len(w.selectors) > 0 {
		selection := w.view.Selection(p, id)
		for i, selector := range w.selectors {
			w.selected[i] = selection.Has(selector)
		}
	}
	s.Selected = w.selected
	if len(f.evaluator.TwinPaths()) > 0 {
		s.Twin = w.view.Twin(p, id, module)
	}
	return s
}

// followTwins applies the changes of twins that precede the unread records of the device log.
func (t *term) followTwins(ctx context.Context, f *feed) error {
	w := &t.twins
	if f.topic != devices || !w.active() || f.source.Stale() || t.now()-w.followedAt < followDistance {
		return nil
	}
	within, cancel := context.WithTimeout(ctx, twinsTimeout)
	defer cancel()
	w.failure = nil
	for p := range f.source.Partitions() {
		w.failure = cmp.Or(w.failure, w.view.Follow(within, p, f.source.Offset(p)))
		if err := t.reportDevices(ctx); err != nil {
			return err
		}
	}
	w.followedAt = t.now()
	return nil
}

// endVacantKeys ends the alarms of the keys that all devices have left, if the view has every twin.
// It must also run when no twin has changed, because one pass ends only the alarms that fit into one commit.
func (t *term) endVacantKeys() {
	w, f, began := &t.twins, t.feeds[0], t.now()
	if began < w.sweepAt || !w.active() || !w.view.Ready() || w.failure != nil || w.view.Problem() != "" {
		return
	}
	f.evaluator.EndVacantKeys(f.source.Watermark(), func(visit func(conditions.Sender)) {
		w.view.EachState(func(s fleet.State) { visit(w.senderOf(&s)) })
	})
	w.sweepAt = began + min(100*(t.now()-began), 10*windows.Minute) // a large fleet gets 1% of the time
}

// reportDevices passes the view's reports to the tracker. It commits in between if they change many alarms.
func (t *term) reportDevices(ctx context.Context) error {
	reports, changes := t.twins.reports, t.twins.changes
	t.twins.reports, t.twins.changes = nil, nil
	for _, r := range reports {
		if t.tracker.DeviceChanged(r.id, r.at); t.tracker.Pending() >= commitSize {
			if err := t.commit(ctx); err != nil {
				return err
			}
		}
	}
	for i := range changes {
		if t.applyTwin(&changes[i]); t.tracker.Pending() >= commitSize {
			if err := t.commit(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyTwin evaluates the rules that follow twins.
//
// The twin history is written a while after the request, and perhaps after later messages of the device.
// With that time, the change could fire a timer that those messages cancel. So the change counts at the
// time up to which its partition was read, which is usually the arrival of the request.
//
// No position is stored for twin changes. A new term finds those that it has missed by its survey.
func (t *term) applyTwin(c *fleet.TwinChange) {
	w, f := &t.twins, t.feeds[0]
	at := max(f.source.Watermark(), w.reached[c.Partition])
	change := conditions.TwinChange{Ref: c.Ref, At: at, After: w.senderOf(&c.After), Survey: c.Loaded}
	if !c.Loaded {
		change.At = min(at, max(windows.TickOf(c.At), w.reached[c.Partition]))
	}
	if c.Before != nil {
		change.Before = new(w.senderOf(c.Before))
	}
	f.evaluator.ApplyTwin(c.Partition, &change)
}

func (w *twins) senderOf(state *fleet.State) conditions.Sender {
	s := conditions.Sender{Twin: state.Columns, Selected: make([]bool, len(w.selectors))}
	for i, selector := range w.selectors {
		s.Selected[i] = state.Selection.Has(selector)
	}
	return s
}

// passed notes that a record of the device log was applied.
func (w *twins) passed(r input.Record) {
	if int(r.Partition) < len(w.reached) {
		w.reached[r.Partition] = r.Arrival
	}
}

// wakeAt returns when the view has work even if no record arrives.
func (w *twins) wakeAt(now windows.Tick) windows.Tick {
	if w.active() && !w.view.Ready() && w.failure == nil {
		return max(now, w.followedAt) + followDistance
	}
	return windows.Unlimited
}

// committed keeps retention from deleting the twins that a new term would need for its first records.
func (w *twins) committed(offsets []int64) {
	for p, offset := range offsets {
		if w.active() && offset >= 0 {
			w.view.Keep(int32(p), offset)
		}
	}
}

// problem returns why a rule does not get the twins that it needs, or "".
func (w *twins) problem(r *tracker.Rule) string {
	switch {
	case !w.active() || !fleet.Needed(&r.Rule):
		return ""
	case w.failure != nil:
		return w.failure.Error()
	}
	return w.view.Problem()
}

func (w *twins) close() {
	if w.view != nil {
		w.view.Close()
	}
}
