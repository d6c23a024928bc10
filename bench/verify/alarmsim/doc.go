// Package alarmsim is the fault test of alarms, which `gemello verify --alarms` runs.
//
// [Run] starts a hub of one or more nodes as real processes. Devices send temperatures that cross the
// limits of several rules every second or so, and sometimes fall silent. A user acknowledges and clears
// alarms, and edits a rule. Each round kills, freezes or stops a node, usually the node that runs the rules.
//
// After each round, the test checks that:
//
//   - the events of each alarm alternate between raised and cleared, and their times never decrease;
//   - the list of active alarms equals what the topic of events said at some moment during the request.
//
// At the end, it also checks that:
//
//   - the events equal those that a simple model computes from the devices' messages, with the same times;
//   - each confirmed acknowledgement and manual clear is in the topic, and only a later message raises the alarm again;
//   - each device has an alarm about its final silence, and no such alarm was raised too early;
//   - those alarms are escalated, and their reminders go on after a kill unless a user has acknowledged or cleared them.
//
// The checks use only the admin API and a Kafka client, and share no code with the alarm engine. The
// package never uses an existing hub.
package alarmsim
