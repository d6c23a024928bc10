// Package state holds what all nodes know of the MQTT broker: its sessions, wills, share groups and
// retained messages.
//
// The state is a function of the broker's log. Every node passes each [Record] to [State.Apply] in the
// log's order, so all nodes agree without talking to each other. [State.Changes] and [State.Load] save
// and restore the state, so that a node need not read the log from its beginning.
// docs/internals/formats/mqtt-log.md describes both formats.
//
// The package does no I/O and reads no clock. Times are Unix milliseconds.
package state
