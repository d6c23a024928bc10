//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// A backup has the timers of a rule with --for as they were some seconds earlier. So a restored hub misses an alarm,
// or raises one that a later message has cancelled.
func backupHasOldAlarmTimers(l *life, f *finding) bool {
	if f.device == "" || l.model.Rule.Hold == 0 {
		return false
	}

	return slices.ContainsFunc(l.model.Events, func(e model.Event) bool {
		justBefore := model.Span{From: e.BackedUp.Add(-30 * time.Second), To: e.BackedUp}
		return slices.ContainsFunc(l.model.Readings, func(r model.Reading) bool { return r.Device == f.device && justBefore.Has(r.Delivered) })
	})
}
