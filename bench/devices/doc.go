// Package devices simulates devices that send telemetry over MQTT or AMQP with TLS. Like a real
// device, each has its own identity, SAS token and connection. `gemello simulate` and the demo
// use this package.
//
// A fleet is the set of devices of one [Run]. The pacer decides when each device sends. A reading
// is one message with a plausible temperature and humidity.
//
// The devices are created through the registry, or they register with the provisioning service as
// members of an [Enrollment].
//
// Every device answers the update offers in its twin, without downloading the image.
// [Options.FailUpdates] makes a share of the updates fail.
//
// A device sends its next message only after the previous message was acknowledged. While it
// waits, a few due messages are queued, and the rest are skipped and counted, so memory stays
// bounded. Run returns after every connection is closed.
package devices
