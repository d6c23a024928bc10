// Package alarm defines the data of alarms, which the configuration, the admin API, the sinks and
// the alarm engine share.
//
// Main types:
//
//   - A [Rule] says when an alarm is raised and cleared. A [Stored] rule also says when it was applied.
//   - An [Alarm] is the state of one rule for one key, which is usually a device ID.
//   - An [Event] is one change of an alarm, and one row of the topic of alarm events.
//
// The package only declares and validates. Package features/alarms/tracker decides when alarms change.
package alarm
