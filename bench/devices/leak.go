package devices

// The schedule of leaks, in readings. The demo's devices take one reading per second.
const (
	leakEvery  = 60 // a leak starts at one of the devices
	leakStart  = 15 // of the first leak
	leakLength = 30
	firstLeaky = 6 // the number of the device that has the first leak
)

// leak says when a device reports a humidity that is too high, which gives the demo its alarms. The
// devices take turns, so that no alarm repeats often enough to be flapping. The zero value never leaks.
type leak struct{ first, period int64 }

func newLeak(number, devices int) leak {
	turn := (number + devices - firstLeaky%devices) % devices
	return leak{first: int64(leakStart + turn*leakEvery), period: int64(devices * leakEvery)}
}

// covers reports whether the reading with a sequence number belongs to a leak.
func (l leak) covers(seq int64) bool {
	return l.period > 0 && seq >= l.first && (seq-l.first)%l.period < leakLength
}
