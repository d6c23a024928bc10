// Package amqp implements the hub's AMQP endpoints (azure-iot-wire 4). It serves devices, and
// the back-end services that send messages to devices or read their telemetry. Package peer
// implements the AMQP protocol itself, and package codec implements the encoding. Package
// registration takes over the connections of devices that ask the provisioning service for a hub.
//
// One connection can carry any number of devices. Each device authenticates by sending a token
// to $cbs, or with the connection's client certificate. The device then has a hub session, just
// like an MQTT client. A new token extends the session. When a session ends, only its own links
// close, and the connection and the other devices are not affected.
//
// Devices use these link addresses:
//
//	devices/ID/messages/events          telemetry, as single messages or batches
//	devices/ID/messages/devicebound     cloud-to-device messages
//	devices/ID/methods/devicebound      direct methods, with one link per direction
//	devices/ID/twin                     twin requests, responses and desired property updates
//
// Guarantees:
//
//   - A message is accepted only after it is stored in the device log. A batch is accepted only
//     after all of its messages are stored.
//   - A cloud-to-device message is locked for delivery only while its link has credit.
//   - An idle device has no goroutine, timer or closure, and a message does not visit the other
//     devices of its connection.
//   - Devices that are signing in do not delay the messages of connected devices.
package amqp
