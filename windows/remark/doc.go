// Package remark counts the records and values that a query does not use as they were sent, and
// explains each kind of them in one line. Pipelines, alarm rules and queries over past records all
// use this package, so they report the same things in the same words.
//
// Expressions and stages pass an [Event] to a [Reporter]. Nothing that is reported may influence a
// row or stored state. The package never reads a clock.
package remark
