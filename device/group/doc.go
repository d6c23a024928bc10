// Package group defines the group of devices that a limited user can see
// (docs/operate/device-groups.md).
//
// A [Group] is a condition of the device query language that reads only tags and the device ID. A
// device can set its reported properties, its model ID and its latest values, so a condition on those
// would let the device choose its own group.
//
// A device is in a group only if the condition is true. A condition that is undefined, as for a
// missing tag, leaves the device out. A module belongs to the group of its device.
//
// A device ID can be used again, so a member's past begins at the member's creation; see [Owns].
//
// The package does no I/O. Package hub/groups implements [Finder], which looks the members up.
package group
