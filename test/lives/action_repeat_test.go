//go:build lives

package lives

import (
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// repeat makes a device publish its last message again, as if it had missed the acknowledgement.
type repeat struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
}

func (repeat) pick(d *dice) []action {
	device := d.meter()
	if d.chance(2) {
		return []action{repeat{Device: device}}
	}
	return []action{send{Device: device}, repeat{Device: device}}
}

func (a repeat) do(l *life) {
	last, hasSent := l.fleet.last[a.Device]
	device, exists := l.model.Devices[a.Device]

	// A replaced meter does not have the messages of its predecessor.
	if hasSent && exists && last.Measured.After(device.Created) && l.mayBeLate(last) {
		l.deliver(last)
	}
}

// mayBeLate reports whether the owner's temper allows a message to arrive now. A faultless owner has
// chosen a history that is longer than the devices' delays.
func (l *life) mayBeLate(m model.Message) bool {
	return !l.isFaultless() || time.Since(m.Measured) < l.Keep-7*day
}
