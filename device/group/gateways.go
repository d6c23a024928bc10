package group

import "context"

// Gateways finds the shared gateways of a group: its members that speak for a sensor outside the group.
//
// What such a gateway publishes and receives can concern any of its sensors, so a limited user gets none of
// it. A check by topic would not do, because gateways have other ways to address a sensor, such as its radio
// address or a request to rename it.
type Gateways interface {
	// Shared returns the IDs of the shared gateways. It does no I/O, but may visit every sensor of the group.
	Shared(Members) []string
	// CheckUnshared returns an error that wraps protect.ErrRefused if a device is a shared gateway of the
	// group with that condition. The empty condition stands for all devices.
	CheckUnshared(ctx context.Context, condition, deviceID string) error
}
