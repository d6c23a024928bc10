// Package actors assembles the stateful parts of a node and hosts the device actors. The API
// and the device protocols call its [Node].
//
// Each part is a separate package with its own state. From the lowest layer to the highest:
//
//   - partition, with its subpackages devices and pipelines, contains the cores. A core is a
//     deterministic state machine that processes one partition of the log.
//   - host runs the cores, including their recovery and commits. settings holds the hub's
//     settings. registry sends requests to the devices cores.
//   - queries runs device queries, streams runs pipelines, routing routes messages, and fleet
//     runs jobs and configurations. These four packages do not import each other.
//   - outages records when the hub could not take messages.
//   - lead chooses the node for work that a feature does once in a hub.
//   - backup takes backups of all these parts, and restores them.
//
// A device actor is virtual: the first message for a device creates its actor, and an idle
// actor is stopped (passivated). The actor holds the device's live session, and no state that
// cannot be rebuilt.
//
// Guarantees:
//
//   - A device receives an acknowledgement only after the log has acknowledged its message.
//   - Every queue is bounded. A full queue returns device.ErrBusy or slows down its sender.
//   - A slow pipeline never delays a device.
package actors
