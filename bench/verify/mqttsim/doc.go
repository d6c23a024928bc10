// Package mqttsim is the fault test of the MQTT broker, which `gemello verify --mqtt` runs.
//
// [Run] starts a hub of one or more nodes as real processes. Devices and a user publish numbered,
// retained messages with QoS 1, and send each message again until it is acknowledged. Subscribers with
// persistent sessions use MQTT 3.1.1 and 5, wildcards and a share group. All clients often drop their
// connections, and connect again to any node. Each round kills, freezes or stops a node, or kills the log.
//
// After each round, the publishers pause, and the test checks that:
//
//   - each subscriber has got every acknowledged message that matches its filter, and no other message;
//   - the first arrivals of a publisher's messages are in order, except in the share group;
//   - no subscriber has lost its session;
//   - the retained messages on every node are the last ones that were published.
//
// At the end, it also checks that each subscriber has got the wills of the killed nodes' clients that
// stayed away.
//
// The checks use only MQTT, and share no code with the broker. The package never uses an existing hub.
package mqttsim
