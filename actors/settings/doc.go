// Package settings is a node's copy of the hub's settings topic (docs/internals/formats/settings.md):
// pipelines, routing, configurations, indexes, policies and IP filters, each under a key of
// its own, and where processes of the hub can be reached.
//
// Guarantees:
//
//   - Every node applies the records of the topic in their order, so all nodes end up with
//     the same values, and a version means the same on all of them.
//   - [Settings.Transact] is the one way to change them: no change is lost, whichever nodes
//     make some at the same time. It returns when this node has applied the change.
//   - A change that has an audit record is made after that is durable in the device log.
//
// Values are bytes for this package, except those that several other packages read:
// pipelines, configurations and members.
package settings
