package edge

import (
	"os"
	"time"
)

// earliestTime is before the first release of the gateway, so a clock that shows less has not been set.
var earliestTime = time.Date(2026, time.December, 1, 0, 0, 0, 0, time.UTC)

// certificateTime returns the time for which the gateway's certificates must be valid.
//
// A board without a battery starts in 1970, and stays there while the site is offline. If the gateway
// believed that clock, it would replace its certificate by one that expired in 1971, and its children
// would refuse to connect. The best estimate is then the time at which a certificate was last written.
func certificateTime(now time.Time, dir string) time.Time {
	if !now.Before(earliestTime) {
		return now
	}
	estimate := earliestTime
	entries, _ := os.ReadDir(dir) // there is none at the first start
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(estimate) {
			estimate = info.ModTime()
		}
	}
	return estimate
}
