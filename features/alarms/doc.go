// Package alarms is the feature that raises, acknowledges and clears alarms. It connects its packages to a
// node. An edge gateway has no alarms.
//
// Its packages:
//
//   - rules stores the alarm rules in the hub's settings.
//   - engine runs the rules on one node of the hub, and writes the topic of alarm events.
//   - fleet gives the engine the twins of devices.
//   - alarmapi and tryout are the routes of the admin API.
//
// Parts in other folders:
//
//   - device/alarm declares rules, alarms and events.
//   - features/alarms/conditions evaluates conditions, and features/alarms/tracker decides when alarms change.
//   - hub/config has the configuration key alarms, and cmd/gemello has the command "gemello alarm".
//   - features/delivery runs the sinks that notify people of alarms.
package alarms
