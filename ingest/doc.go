// Package ingest defines the interface between the device protocols and the hub: credentials,
// sessions, messages and the property bag.
//
// A protocol with sessions, such as ingest/mqtt (optionally over ingest/websocket), reads the
// client's credentials and calls [Hub.Connect]. The hub returns a [Link], which the protocol
// uses to publish messages and read twins. The hub keeps the protocol's [Session], and uses it
// to deliver messages and to disconnect the client.
//
// Package ingest/https has no sessions, and ingest/bridge receives messages from another MQTT
// broker. These two packages declare their own interfaces to the hub. In every protocol, a
// message is acknowledged to the device only after the device log has acknowledged it.
//
// The property bag is the text encoding of a message's properties (azure-iot-wire 2.3). MQTT
// topics, HTTPS messages and the device log all use the same encoding.
//
// The package holds no state, starts no goroutines and does not verify credentials.
package ingest
