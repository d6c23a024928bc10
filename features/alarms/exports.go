package alarms

import (
	"github.com/gemello/gemello/device/alarm"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct{ announcer alarm.Announcer }

// Announcer returns the function that tells alarm sinks what they have missed, or nil before the feature is open.
func (e *Exports) Announcer() alarm.Announcer { return e.announcer }
