package tracker

// Members reports whether a device is in the group of a limited user. A nil Members stands for all alarms,
// including those that belong to no device.
type Members func(deviceID string) bool

// covers reports whether a rule can have alarms of the group. The other rules read topics, or combine the
// messages of several devices.
func (m Members) covers(r *Rule) bool { return m == nil || r.perDevice && r.ReadsDevices() }

// has reports whether an entry belongs to the group.
func (m Members) has(e *entry) bool { return m == nil || m.covers(e.rule) && m(e.key) }
