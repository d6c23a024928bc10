// Package actors assembles the stateful parts of a node. The API and the device protocols call
// its [Node].
//
// Each part is a separate package with its own state. From the lowest layer to the highest:
//
//   - partition, with its subpackages devices and pipelines, contains the cores. A core is a
//     deterministic state machine that processes one partition of the log.
//   - host runs the cores, including their recovery and commits. settings holds the hub's
//     settings. registry sends requests to the devices cores.
//   - deviceactor has an actor for each active device, with the device's session, its method calls,
//     and the delivery of twin changes and commands.
//   - queries runs device queries, streams runs pipelines, routing routes messages, and fleet
//     runs jobs and configurations. These four packages do not import each other.
//   - outages records when the hub could not take messages.
//   - lead chooses the node for work that a feature does once in a hub.
//   - backup takes backups of all these parts, and restores them.
//
// This package itself starts the parts (node*.go), takes and leaves partitions (owner*.go), carries
// messages between nodes (peer*.go), and keeps new features off during an upgrade (gates.go).
//
// Guarantees:
//
//   - A device receives an acknowledgement only after the log has acknowledged its message.
//   - Every queue is bounded. A full queue returns device.ErrBusy or slows down its sender.
//   - A slow pipeline never delays a device.
package actors
