// Package rights signs users in to the MQTT broker, and keeps the rights of all clients up to date.
//
// A [Keeper] exists once per node, and implements router.Rights. It stores the rules in the hub's
// settings (docs/internals/formats/mqtt-rules.md). Package rules makes the decisions.
//
// Guarantees:
//
//   - Every change of a rule is in the audit trail before it takes effect.
//   - A changed rule, sink, tag or user reaches the open grants of every node as soon as that node has
//     read the change. A grant takes no lock to decide on a message.
//   - While no rule reads tags, the Keeper reads no twin. Otherwise it follows one live query.
//   - If the Keeper cannot find out a device's tags, no rule that reads tags applies to the device.
//   - A limited user reads only what the devices of the group, and the sinks of the user's topics, have
//     published. While the group is unknown, that user's deliveries wait.
package rights
