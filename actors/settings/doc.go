// Package settings maintains a node's copy of the hub's settings topic
// (docs/internals/formats/settings.md). The topic stores pipelines, routes, configurations,
// indexes, policies, IP filters and the addresses of the hub's processes, each under its own
// key.
//
// Guarantees:
//
//   - Every node applies the topic's records in order, so all nodes reach the same values, and
//     a version number refers to the same settings on every node.
//   - [Settings.Transact] is the only way to change settings. No change is lost, even if
//     several nodes make changes concurrently. Transact returns after this node has applied the
//     change.
//   - If a change has an audit record, that record is durable in the device log before the
//     change is made.
//
// The package treats values as opaque bytes, except for the values that several other packages
// read: pipelines, configurations and members.
package settings
