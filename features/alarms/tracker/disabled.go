package tracker

import (
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// Enablement says whether a device is disabled, and when it was last enabled or disabled.
type Enablement struct {
	Disabled bool
	Changed  time.Time // zero: never
	// Sensors is the number of sensors and child devices for which the device is the gateway.
	Sensors int
}

// status says whether the device of a sender may send. The twin history lacks that fact, and reading all
// identities would delay each start. So the tracker asks only about the devices that become overdue.
type status uint8

const (
	unasked status = iota
	enabled
	disabled
)

const (
	// statusBatch is how many devices one call of Options.Disabled asks about.
	statusBatch = 1024
	// statusTimeout is how long an overdue alarm waits for the status of its device.
	statusTimeout = 30 * windows.Second
)

// lacksStatus reports whether the tracker must ask about a sender before a rule raises its alarm.
func (t *Tracker) lacksStatus(r *Rule, s *sender) bool {
	return s.status == unasked && t.o.Disabled != nil && r.perDevice && t.selects(r, s.key)
}

// askStatus asks about the overdue senders of a rule. It returns false if it has stopped for a commit.
func (t *Tracker) askStatus(r *Rule, watermark windows.Tick) (done bool) {
	var ids []string
	for i := range r.senders.list {
		if s := &r.senders.list[i]; r.overdueAt(s) <= watermark && t.lacksStatus(r, s) {
			ids = append(ids, s.key)
		}
	}
	for batch := range slices.Chunk(ids, statusBatch) {
		if t.pieceFull() {
			return false
		}
		t.askAbout(batch, watermark)
	}
	return true
}

func (t *Tracker) askAbout(ids []string, at windows.Tick) {
	answers := t.o.Disabled(ids)
	for _, id := range ids {
		if a, known := answers[id]; a.Disabled {
			t.DeviceStatus(id, true, at)
		} else if known {
			t.DeviceStatus(id, false, windows.TickOf(a.Changed))
		}

		for _, r := range t.sorted {
			if s := r.watched(id); s != nil {
				s.sensors = int32(answers[id].Sensors)
			}
		}
	}
}

// isOverdue reports whether a sender is overdue at a time. It first asks for a missing status, because a
// device that was enabled a short time ago only seems overdue.
func (t *Tracker) isOverdue(r *Rule, s *sender, at windows.Tick) bool {
	if r.overdueAt(s) <= at && t.lacksStatus(r, s) {
		t.askAbout([]string{s.key}, at)
	}
	return r.overdueAt(s) <= at
}

// StatusMatters reports whether DeviceStatus could affect an alarm or the coverage.
func (t *Tracker) StatusMatters(id string, off bool) bool {
	if row := t.deviceRow(id); row != nil && row.Disabled != off {
		return true
	}
	return slices.ContainsFunc(t.sorted, func(r *Rule) bool {
		s := r.watched(id)
		return s != nil && off != (s.status == disabled)
	})
}

// DeviceStatus says that a device was disabled or enabled at a time. A disabled device has no alarm about
// silence, and its silence begins anew when the device is enabled.
func (t *Tracker) DeviceStatus(id string, off bool, at windows.Tick) {
	if row := t.deviceRow(id); row != nil {
		row.Disabled = off
	}
	for _, r := range t.sorted {
		switch s := r.watched(id); {
		case s == nil:
		case off:
			s.status = disabled
			if e := r.entries[id]; e != nil && e.reported {
				t.endNoData(e, at, e.values, alarm.DeviceDisabled)
			} else if e != nil && e.active && !r.noData {
				t.withdraw(e, at, alarm.DeviceDisabled)
			}
		default:
			if at > s.from {
				s.from, s.last = at, 0
				t.moveBound(r.senders, s)
			}
			s.status, r.nextScan = enabled, min(r.nextScan, r.overdueAt(s))
		}
	}
}

// watched returns the sender of a device if the rule is about the silence of devices, and otherwise nil.
func (r *Rule) watched(id string) *sender {
	if r.senders == nil || !r.perDevice {
		return nil
	}
	return r.senders.find(id)
}
