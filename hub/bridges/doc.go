// Package bridges connects the MQTT bridges of package ingest/bridge to a node.
//
// It creates the bridges from the configuration, and gives them what they need from the hub:
//
//   - the device log and the dead-letter topic, for their messages;
//   - the hub's settings, for the list of their MQTT sessions;
//   - the device twins, for the name under which each device publishes;
//   - the list of running nodes.
//
// It also describes the bridges in the node's status and health.
package bridges
