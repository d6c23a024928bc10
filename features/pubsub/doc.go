// Package pubsub makes a node a standard MQTT broker (the setting mqtt.broker). It connects these packages
// to the node:
//
//   - state derives sessions and retained messages from the broker's log.
//   - router passes messages from the log to the node's subscribers.
//   - supervisor loads and saves that state, and keeps a router running.
//   - rights decides who may use which topic, and rightsapi manages its rules.
//   - logins keeps the passwords that many clients share, and loginapi manages them.
//   - pubsubapi shows clients and topics, and publishes for users of the admin API.
//
// Other parts of the feature are the protocol in ingest/mqtt, the contract in ingest/mqtt/bus, the keys in
// hub/config, and the command "gemello mqtt".
//
// Without mqtt.broker, the feature creates no topic and starts no goroutine.
package pubsub
