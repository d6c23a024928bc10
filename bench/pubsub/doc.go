// Package pubsub is "gemello bench pubsub". It measures how fast a node passes MQTT messages from publishers
// to subscribers, and compares that with Mosquitto.
//
// Both brokers get the same client, the same packets and plain TCP, with MQTT 3.1.1, QoS 1 and clean sessions.
// They take turns, and only one of them has load at a time. There are three workloads:
//
//   - fan-in: many publishers send to one subscriber as fast as their windows allow.
//   - fan-out: one publisher sends to many subscribers in the same way.
//   - latency: many publishers send to one subscriber at an even pace.
//
// A round has a fixed number of messages, and lasts from the first publish to the last delivery. So a broker
// gains nothing by acknowledging messages faster than it delivers them. A round fails unless each subscriber
// gets each message once, and in the order of its publisher.
package pubsub
