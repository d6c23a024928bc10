// Package remark counts the records and values that a query does not use as they were sent, and
// explains each kind of them in one line. Pipelines, alarm rules and queries over past records all
// use this package, so they report the same things in the same words.
//
// Expressions and stages pass an [Event] to a [Reporter]. The Reporter adds the event to a [Tally], or to
// a [Recent] if the query runs without an end. A pipeline also keeps a [Week], which outlasts a restart.
// Tallies of partitions are merged, and then put into words.
//
// A line quotes payloads and names devices, so only users who may read all of the counted records may see
// it. Nothing that is reported may influence a row or the state of a query. The package never reads a clock.
package remark
