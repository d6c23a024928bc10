// Package rules decides which MQTT topics a device or a user may use (docs/reference/mqtt-rights.md).
//
// A [Rule] gives topics to one device, to the devices that match a condition, or to one user or shared
// login. A [Policy] is an immutable set of rules, and [Policy.Access] derives from it the [Access] of one
// [Client].
//
// Guarantees:
//
//   - Rules only add rights. The exception is that the first level of a rule's filter or of a sink's
//     topic is reserved: a filter that begins with {id} does not apply to a device with that ID.
//   - {id} matches exactly one level, which must equal the device's ID. It matches nothing for a module,
//     or for an ID with +, # or a leading $.
//   - A rule for one device or user does not pass to a later one of the same name.
//   - A user who is limited to a group of devices can publish only to topics that no other device may use.
//   - [Access.Allows] allocates only if it gets to a sensor rule. It looks only at the rules of its own
//     client, unless a limited user publishes.
//
// The package does no I/O and reads no clock. Package rights keeps the policy up to date.
package rules
