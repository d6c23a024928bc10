package group

import (
	"time"

	"github.com/gemello/gemello/device"
)

// Owns reports whether something that the hub recorded under a device ID belongs to a member of the group.
// What is older than the member belongs to an earlier device with that ID, which may have been in
// another group.
//
// recorded must come from a clock of the hub, never from the device. Owns compares times, because files,
// refusals and the rows of the history have no generation ID, and offsets do not survive a restore.
func Owns(m Members, deviceID string, recorded time.Time) bool {
	created, ok := m.Created(deviceID)
	return ok && !recorded.Before(created)
}

// CreationOf returns when the device or module with a generation ID was created, like [device.Identity.Created].
func CreationOf(generationID string) time.Time {
	return (&device.Identity{GenerationID: generationID}).Created()
}
