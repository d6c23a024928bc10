// Package bus is the contract between the MQTT server and the part of a node that passes messages from
// publishers to subscribers (the setting mqtt.broker).
//
// The server in ingest/mqtt speaks the protocol, and implements [Outlet]. The feature in features/pubsub
// implements [Broker] and [Session], and knows nothing of packets. MQTT sinks and the admin API publish
// through [Publisher].
//
// Azure's topics never pass through this contract.
package bus
