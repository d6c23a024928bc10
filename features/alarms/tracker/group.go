package tracker

import (
	"math"
	"time"
)

// Members reports whether an alarm that a device raised at a time belongs to the group of a limited user.
// A nil Members stands for all alarms, including those that belong to no device.
type Members func(deviceID string, raised time.Time) bool

// covers reports whether a rule can have alarms of the group.
func (m Members) covers(r *Rule) bool { return m == nil || r.WatchesDevices() }

// has reports whether the alarm of an entry belongs to the group. A cleared alarm outlives its device.
func (m Members) has(e *entry) bool {
	return m == nil || m.covers(e.rule) && m(e.key, time.UnixMilli(e.origin()))
}

// hasTimer reports whether an entry has a timer that belongs to the group. A timer ends with its device.
func (m Members) hasTimer(e *entry) bool {
	return e.timer != nil && (m == nil || m.covers(e.rule) && m(e.key, time.UnixMilli(math.MaxInt64)))
}

// origin returns the value of alarm.Event.Origin for the entry's newest alarm.
func (e *entry) origin() int64 {
	if len(e.raises) == 0 || !e.rule.WatchesDevices() {
		return 0
	}
	return e.raises[len(e.raises)-1].Time().UnixMilli()
}
