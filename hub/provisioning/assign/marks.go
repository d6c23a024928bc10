package assign

import (
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/provisioning/hubs"
)

// The status reasons of devices that an attempt has disabled. The operation ID follows. They are stored
// on other hubs while an attempt is open, so they must not change.
const (
	arrivingMark = "being created by provisioning, operation "
	leavingMark  = "being moved to another hub by provisioning, operation "
)

// arriving reports whether this attempt has created the device and has not enabled it yet.
func (a *attempt) arriving(d *hubs.Device) bool {
	return d.Status == device.Disabled && d.StatusReason == arrivingMark+a.r.Operation
}

// leaving reports whether this attempt has disabled the device in order to move it.
func (a *attempt) leaving(d *hubs.Device) bool {
	return d.Status == device.Disabled && d.StatusReason == leavingMark+a.r.Operation
}

// abandoned reports whether another attempt of this registration created the device and never enabled it.
func (a *attempt) abandoned(d *hubs.Device) bool {
	operation, ok := strings.CutPrefix(d.StatusReason, arrivingMark)
	return ok && d.Status == device.Disabled && operation != a.r.Operation && IsOperation(a.r.ID, operation)
}

func status(disabled bool) device.Status {
	if disabled {
		return device.Disabled
	}
	return device.Enabled
}
