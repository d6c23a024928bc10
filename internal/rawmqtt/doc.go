// Package rawmqtt encodes and decodes single MQTT packets for the clients in tests, fault tests and
// benchmarks. Package mqtttest builds a connection with assertions on these packets.
//
// A client library does not fit these callers. It refuses to send an invalid packet, and it hides
// which packets were acknowledged before a connection broke. The encoders here validate nothing.
//
// The package shares no code with the server in ingest/mqtt, because a mistake in a shared codec
// would pass every test.
package rawmqtt
