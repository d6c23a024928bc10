// Package mqtt implements the hub's MQTT 3.1.1 and MQTT 5 server. It uses the Azure IoT Hub
// conventions for MQTT (azure-iot-wire 1.5 and 2), and calls the rest of the node through
// ingest.Hub.
//
// A connection is one TCP, TLS or WebSocket stream. A session belongs to a client ID and can
// outlive a connection. It consists of the subscriptions and the unacknowledged cloud-to-device
// messages, and the hub stores both. Of Azure's topics, a device can use only its own telemetry,
// twin and method topics.
//
// With Options.Generic, the server also accepts off-the-shelf devices: a device ID and key as the
// sign-in, any other topic as telemetry, QoS 2 and MQTT 3.1. See generic.go and qos2.go.
//
// With Options.Broker, clients also publish to each other on generic topics, and users can sign in
// (user.go). The server speaks the protocol, and a bus.Broker decides who gets which message and keeps
// the subscriptions. member.go says when a connection joins the broker, forward.go and gather.go take
// messages to the broker, and deliver.go takes them to subscribers. Azure's topics never reach the broker.
// With Options.Logins, many clients can also share one password, or need none (login.go).
//
// With Options.Registrar, a client whose user name is SCOPE/registrations/ID/… registers with the
// provisioning service (azure-iot-wire 10.2). Its connection is not a session. See applicant.go.
//
// Guarantees:
//
//   - A PUBACK or PUBREC is sent only after the message is durable, and in the order in
//     which the messages arrived. A device's generic message must be durable both as telemetry
//     and in the broker. If a message cannot be stored, the connection is closed without a
//     PUBACK, and the client resends the message. The only exception is a message that can
//     never be accepted (see refuse in publish.go, and drop.go).
//   - A connection has at most Limits.InFlight unacknowledged messages. At that limit, the
//     server stops reading from the connection.
//   - A connection has at most Limits.OutboundBytes of unsent data. At that limit, the server
//     closes the connection. The broker's deliveries use only half of the limit, and then wait
//     in the broker. One large delivery may exceed the limit. Large buffers count toward the share of
//     their user or device (see buffer_pool.go).
//   - A connection that is taken over first handles the packets that have arrived (see last_read.go).
//   - On Linux, an idle TCP or TLS connection has neither a goroutine nor a buffer (see poll.go).
//     Any other idle connection costs one goroutine and a 512-byte read buffer.
//   - A connection that waits for the hub or for its client holds up no other connection.
//   - Invalid input from a client can close only that client's connection.
//
// The package does not verify credentials, holds no state except its connections, and never
// logs a token, a key, a secret or a body.
package mqtt
