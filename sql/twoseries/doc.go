// Package twoseries finds a field of a device that has two series, such as the counters of a relay's two channels,
// or the two disks in one batch of Telegraf. Queries, pipelines and alarm rules all use this check.
//
// Two values of one field belong to different series in either of these cases:
//
//   - They arrive on MQTT topics that name different things: see [mqtttopic.Series], which bridges use too.
//   - They have the same time in one message, and their events differ in a member that names something.
//
// A [Reader] says which fields a query reads, and by which members it already keeps series apart. A [Check] has
// the recent values, and a [Quota] limits how many messages it gets. A finding is only a remark, and never
// changes a row or an alarm.
package twoseries
