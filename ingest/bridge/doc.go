// Package bridge imports telemetry from existing MQTT brokers.
//
// Main concepts:
//
//   - A Bridge describes a broker, which speaks MQTT 5 or 3.1.1, and how its messages become
//     telemetry. A Manager runs all bridges of a node.
//   - The group is the name of an MQTT 5 shared subscription. The broker delivers each message to
//     one member of the group, so the nodes share the load. A bridge with MQTT 3.1.1 runs on one
//     node at a time.
//   - The template specifies where the device's name is in an MQTT topic, as in
//     "plant/{deviceId}/data". Names turns that name into a device ID.
//   - A session is what a broker keeps under a client ID: subscriptions and queued messages. The
//     ledger lists the sessions of all nodes, and the planner assigns each session to a node.
//   - A refusal is a message that cannot be accepted as telemetry, together with the reason.
//
// Guarantees:
//
//   - The bridge acknowledges a QoS 1 or QoS 2 message only after the message is stored in the
//     device log or as a dead letter (Options.DeadLetter). These messages are imported at least
//     once, because the broker resends unacknowledged messages after a disconnect. QoS 0
//     messages can be lost when the connection breaks.
//   - A session is ended only after its queued messages are stored.
//   - If the log is temporarily unavailable, the bridge disconnects and reconnects with
//     increasing delays. The broker keeps the unacknowledged messages, and resends them in
//     their original order.
//   - At most Options.MaxInflight messages of a session are in flight between the broker and the
//     log, so a slow log slows down the broker's deliveries.
//   - The password file is read again for each connection, and passwords are never logged.
//
// The bridge never publishes to the broker and never creates devices. It counts every rejected
// message by reason.
package bridge
