// Package bridge imports telemetry from an existing MQTT broker.
//
// Main concepts:
//
//   - The broker is the external MQTT 5 server.
//   - The group is the name of a shared subscription. The broker delivers each message to one
//     member of the group, so the bridges of several nodes share the load.
//   - The template specifies where the device ID is in an MQTT topic, as in
//     "plant/{deviceId}/data".
//   - A refusal is a message that cannot be accepted as telemetry, together with the reason.
//
// Guarantees:
//
//   - The bridge acknowledges a QoS 1 or QoS 2 message only after the message is stored in the
//     device log or as a dead letter (Options.DeadLetter). These messages are imported at least
//     once, because the broker resends unacknowledged messages after a disconnect. QoS 0
//     messages can be lost when the connection breaks.
//   - If the log is temporarily unavailable, the bridge disconnects and reconnects with
//     increasing delays. The broker keeps the unacknowledged messages, and resends them in
//     their original order.
//   - At most Options.MaxInflight messages are in flight between the broker and the log, so a
//     slow log slows down the broker's deliveries.
//   - The password file is read again for each connection, and passwords are never logged.
//
// The bridge never publishes to the broker and never creates devices. It counts every rejected
// message by reason.
package bridge
