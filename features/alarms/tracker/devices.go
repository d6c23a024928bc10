package tracker

import (
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

const (
	// ignoreDeleted is how long the messages of a deleted device are ignored. A message that was on its way,
	// or the row of a window that closes later, would otherwise raise an alarm that nothing clears.
	ignoreDeleted = 5 * windows.Minute
	// maxDeleted is the number of deleted devices that the tracker remembers.
	maxDeleted = 20_000
)

// DeviceCreated says that a device exists, although it may have been deleted before.
func (t *Tracker) DeviceCreated(id string, at windows.Tick) {
	if _, ok := t.deleted.until[id]; ok {
		delete(t.deleted.until, id)
		t.records[deletedKey(id)] = nil
	}
	t.DeviceChanged(id, at)
}

// ForgetDeletions stops ignoring the messages of all deleted devices. It is for a caller that may have missed
// the creation of such a device, and that knows that none of the old messages is still on its way.
func (t *Tracker) ForgetDeletions() {
	t.forgetDeleted(windows.MaxTick)
}

// DeviceChanged says that a device exists, and that the answers of Options.Selects for the device may have
// changed. If the device is new to the tracker, its silence begins at the given time.
func (t *Tracker) DeviceChanged(id string, at windows.Tick) {
	if t.deleted.ignores(id, at) {
		return
	}
	t.coverDevice(id)
	for _, r := range t.sorted {
		if !r.perDevice || !r.ReadsDevices() {
			continue
		}
		if r.noData && !t.selects(r, id) { // the rule does not see the device's values meanwhile
			t.removeSender(r.senders, id)
		} else if r.senders != nil && r.senders.find(id) == nil {
			t.addSender(r.senders, id, at)
		}
		switch {
		case r.Devices == "":
		case !t.selects(r, id):
			t.withdraw(r.entries[id], at, alarm.DeviceLeft)
		case r.senders != nil:
			t.reconsider(r, r.senders.find(id), at)
		}
	}
}

// reconsider looks at a sender that earlier scans may have skipped, because the rule did not select it.
func (t *Tracker) reconsider(r *Rule, s *sender, at windows.Tick) {
	if s == nil {
		return
	}
	if !t.isOverdue(r, s, r.source.watermark) || t.lacksStatus(r, s) || !t.raiseSilent(r, s, max(r.overdueAt(s), at)) {
		r.nextScan = min(r.nextScan, r.overdueAt(s))
	}
}

// DeviceDeleted clears the alarms whose key is the device's ID.
func (t *Tracker) DeviceDeleted(id string, at windows.Tick) {
	for _, r := range t.sorted {
		if !r.perDevice {
			continue
		}
		if r.senders != nil {
			if s := r.senders.find(id); s != nil && r.ReadsDevices() && r.overdueAt(s) <= at {
				t.raiseSilent(r, s, r.overdueAt(s)) // the watermark has not come that far yet
			}
		}
		t.withdraw(r.entries[id], at, alarm.DeviceDeleted)
	}
	for _, r := range t.sorted {
		if r.perDevice && r.senders != nil {
			t.removeSender(r.senders, id)
		}
	}
	for _, r := range t.sorted {
		if r.perDevice && r.lastValues != nil {
			t.Forget(r.lastValues, id)
		}
		if r.perDevice && r.covering.table != nil {
			r.covering.table.Remove(id)
		}
	}
	id = strings.Clone(id)
	t.deleted.add(id, at+ignoreDeleted)
	t.records[deletedKey(id)] = encodeTime(at + ignoreDeleted)
	t.forgetDeleted(windows.Unset) // other partitions may be behind, so only the watermark lets deletions expire
}

// KeepKeys treats all other keys of a rule like devices that have left it. A later call ends the alarms that exceed one commit.
func (t *Tracker) KeepKeys(r *Rule, keys map[string]bool, at windows.Tick) {
	t.inPieces(r, func(e *entry) bool { return !keys[e.key] }, func(e *entry) { t.withdraw(e, at, alarm.DeviceLeft) })
	if r.senders == nil {
		return
	}
	for _, s := range slices.Backward(r.senders.list) {
		if !keys[s.key] {
			t.removeSender(r.senders, s.key)
		}
	}
}

// withdraw clears the alarm and stops the timer of an entry that may be nil.
func (t *Tracker) withdraw(e *entry, at windows.Tick, why alarm.Reason) {
	if e == nil || why == alarm.DeviceLeft && !e.active && !e.reported && e.timer == nil && e.clock == nil {
		return
	}
	if e.rule.ReadsDevices() { // a topic may be behind the device log, and have a message that stops the timer
		t.settle(e, at)
	}
	if e.active {
		t.clear(e, at, at, e.values, why)
	}
	e.timer, e.clock, e.reported = nil, nil, false
	if why == alarm.DeviceDeleted {
		e.mutedUntil, e.dismissed = windows.Unset, windows.Unset
	}
	t.update(e)
}

// Devices returns the sorted IDs of the devices whose deletion would clear an alarm, stop a timer, or end
// the watch for silence. A caller that may have missed deletions can check whether those devices exist.
func (t *Tracker) Devices() []string {
	ids := map[string]bool{}
	for _, r := range t.sorted {
		if !r.perDevice || !r.ReadsDevices() {
			continue
		}
		for key, e := range r.entries {
			if e.active || e.timer != nil {
				ids[key] = true
			}
		}
		if s := r.senders; s != nil && s.rules[0] == r {
			for key := range s.index {
				ids[key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(ids))
}

// deletedDevices holds the devices that were deleted a short time ago.
type deletedDevices struct {
	until map[string]windows.Tick
	queue []deletedDevice // in the order of deletion; a device that was created again stays in the queue
}

type deletedDevice struct {
	id    string
	until windows.Tick
}

func (d *deletedDevices) add(id string, until windows.Tick) {
	d.until[id] = until
	d.queue = append(d.queue, deletedDevice{id, until})
}

func (d *deletedDevices) ignores(id string, at windows.Tick) bool {
	until, ok := d.until[id]
	return ok && at < until
}

// next returns when the oldest deletion can be forgotten, or windows.Unlimited.
func (d *deletedDevices) next() windows.Tick {
	if len(d.queue) == 0 {
		return windows.Unlimited
	}
	return d.queue[0].until
}

// forgetDeleted forgets the deletions that have expired or exceed the limit.
func (t *Tracker) forgetDeleted(now windows.Tick) {
	for d := &t.deleted; d.next() <= now || len(d.queue) > maxDeleted; d.queue = d.queue[1:] {
		if oldest := d.queue[0]; d.until[oldest.id] == oldest.until {
			delete(d.until, oldest.id)
			t.records[deletedKey(oldest.id)] = nil
		}
	}
}
