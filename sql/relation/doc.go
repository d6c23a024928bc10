// Package relation has the operators of a finite query that work on whole tables: a [Join] without a time
// bound, the window functions of standard SQL in [Over], the [Lookup] of a subquery, and [Series].
//
// Package sql plans them, and package sql/past gives them their rows. A row that is passed to an
// operator or by an operator is valid only during that call.
//
// The rows that operators keep count against one [Budget]. An operator that needs more fails with a
// [*FullError], and never drops a row. The package reads no clock, and its results do not depend on the
// iteration order of a map.
package relation
