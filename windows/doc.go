// Package windows implements the event-time part of the stream processor: values, the clock of
// a partition, window arithmetic, mergeable aggregates, and the operator that closes windows as
// the watermark advances. Package sql compiles queries into plans for this package.
//
// Main types:
//
//   - A [Tick] is a point in time, a [Span] is a range of time, and [Spans] is a set of such ranges.
//   - A [Timeline] applies the rules of a [Policy] to late, out-of-order and early records, and
//     tracks the watermark.
//   - A [Window] divides time into slices that do not overlap. Each record updates one slice,
//     however many windows contain the record.
//   - An [Operator] holds the partial aggregates for each slice and group key. When the
//     watermark passes the end of a window, the Operator merges that window's slices into a
//     [Result].
//   - An [Aggregator] computes the same aggregates for windows that have no common slices, such
//     as the sliding and session windows of package windows/keyed.
//
// Among the packages below this one, package stage is the contract of all stream
// operators, packages hopping and keyed implement that contract for windows, and package rowstore
// keeps the rows of operators. The other operators, such as joins, are below package sql. Package
// errkind classifies the errors of queries, and package reasons says why a repair keeps a row.
//
// Rows depend only on the sequence of calls. They do not depend on the available memory, on
// saving and loading, on map iteration order, or on other activity in the process. A window's
// end time determines the order in which its partial aggregates are merged, so floating-point
// sums are identical bit for bit after any recovery.
//
// The package never reads a clock, starts a goroutine or uses randomness. It accesses storage
// only through interfaces that it declares.
package windows
