package tracker

import (
	"math"
	"time"
)

// Members reports whether an alarm that a device raised at a time belongs to the group of a limited user.
// A nil Members stands for all alarms, including those that belong to no device.
type Members func(deviceID string, raised time.Time) bool

// belongsToDevices reports whether each alarm of the rule depends on one device alone. The other rules
// read topics, or combine the messages of several devices.
func (r *Rule) belongsToDevices() bool { return r.perDevice && r.ReadsDevices() }

// covers reports whether a rule can have alarms of the group.
func (m Members) covers(r *Rule) bool { return m == nil || r.belongsToDevices() }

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
	if len(e.raises) == 0 || !e.rule.belongsToDevices() {
		return 0
	}
	return e.raises[len(e.raises)-1].Time().UnixMilli()
}
