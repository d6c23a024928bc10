package devices

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

// activityIndex is the path of the one index whose entries can be out of date, because telemetry
// moves the last activity without a change of the stored document.
const activityIndex = "lastActivityTime"

// candidates returns the keys of the unsaved senders that may lie in ranges of activityIndex. It
// reports false if there are more than limit.
//
// Unsaved times are recent, so the usual search for devices that have long been silent needs none of them.
func (t *activityTable) candidates(spans []query.Span, limit int) (keys []string, ok bool) {
	earliest := windows.MaxTick
	for i := range t.slots {
		if t.slots[i].unsaved > 0 {
			earliest = min(earliest, t.slots[i].since)
		}
	}
	if t.unsaved == 0 || !reachesTime(spans, earliest) {
		return nil, true
	}
	if t.unsaved > limit {
		return nil, false
	}
	for i := range t.slots {
		if t.slots[i].unsaved > 0 {
			keys = append(keys, t.slots[i].unsavedKeys()...)
		}
	}
	return keys, true
}

// reachesTime reports whether ranges of an index may hold a time that is not before from.
func reachesTime(spans []query.Span, from windows.Tick) (reaches bool) {
	// A time has one entry as a date and one as a text, and the texts within a second are not in order.
	v := query.OfString(device.FormatTime((from - windows.Second).Time()))
	v.IndexValues(func(lo []byte) {
		hi := string([]byte{lo[0] + 1}) // the first byte is the value's type
		for _, s := range spans {
			reaches = reaches || s.Hi > string(lo) && s.Lo < hi
		}
	})
	return reaches
}
