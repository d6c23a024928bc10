// Package alarmapi has the admin routes of alarm rules and alarms (api/openapi/alarms.json), and the
// types of their responses.
//
// [Routes] work on every node. Rules come from the node's copy of the settings, the state of alarms
// comes from the [Engine], and past events come from the topic of alarm events.
//
// Whoever may read the topic of alarm events may also list alarms, because the list tells nothing
// that the topic does not. Every change has a record in the audit trail.
package alarmapi
