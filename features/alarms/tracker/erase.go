package tracker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// noValues takes the place of erased values.
const noValues = "{}"

// WithoutErased returns the value of a stored record without the readings of erased devices, or nil if nothing
// is left. erased has the last erased time of each such device.
func WithoutErased(key string, value []byte, erased map[string]windows.Tick) ([]byte, error) {
	_, name, _ := strings.Cut(key, "/")

	switch {
	case strings.HasPrefix(key, string(kindValues)):
		// One record has values of any age. After a restore, the rule waits for the device's next values.
		if _, isErased := erased[name]; isErased {
			return nil, nil
		}

	case strings.HasPrefix(key, string(kindAlarm)):
		var record entryRecord
		if err := decode(key, value, &record); err != nil {
			return nil, err
		}

		record.erase(func(deviceID string, at windows.Tick) bool {
			through, isErased := erased[cmp.Or(deviceID, name)]
			return isErased && at <= through
		})
		if record == (entryRecord{}) {
			return nil, nil
		}
		return encode(record), nil
	}
	return value, nil
}

// erase removes the values that a device has sent at an erased time.
func (r *entryRecord) erase(isErased func(deviceID string, at windows.Tick) bool) {
	eraseMessage := func(m *messageRecord, deviceID string) {
		if m != nil && isErased(cmp.Or(m.DeviceID, deviceID), m.Time) {
			m.Values = noValues
		}
	}

	eraseMessage(r.Timer, "")
	if r.Clock != nil {
		for i := range r.Clock.Held {
			eraseMessage(&r.Clock.Held[i], "")
		}
	}

	a := r.Alarm
	if a == nil || len(a.Raises) == 0 || !isErased(a.DeviceID, slices.Max(a.Raises)) {
		return
	}
	if a.Expires != nil {
		r.Alarm = nil
		return
	}

	// An active alarm must stay, or the sinks that have heard of it would never hear of its end.
	a.Values = noValues
	eraseMessage(a.Present, a.DeviceID)
	eraseMessage(a.Ending, a.DeviceID)
}
