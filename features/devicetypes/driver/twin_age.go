package driver

import (
	"slices"
	"time"

	"github.com/gemello/gemello/device"
)

// TwinChanged returns when the values of a twin that select and feed a driver may last have changed.
func (t *Type) TwinChanged(twin *device.Twin, driver int) (newest time.Time) {
	paths := t.TwinPaths[t.conditions.from:t.conditions.to]
	if driver != Unread {
		paths = slices.Concat(paths, t.TwinPaths[t.drivers[driver].from:t.drivers[driver].to])
	}
	for _, path := range paths {
		if at := twin.ChangedAt(path); at.After(newest) {
			newest = at
		}
	}
	return newest
}
