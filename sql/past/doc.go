// Package past runs a SQL query over a range of past records. The expressions, windows and
// operators are those of pipelines; this package only brings the records to them in the order of time.
//
// [Compile] makes a [Query], which says what it reads. [Query.Run] reads those sources through a
// [history.Reader] and emits the rows as JSON. [Records] reads whole records in the same order, and
// [SortRows] orders rows by any other time. A [Pipeline] computes the rows of a stored pipeline again, for
// package recompute.
//
// Guarantees:
//
//   - No record is late, early or adjusted, and all windows close at the end of the range.
//   - The same snapshot and memory limit give the same rows in the same order, with any number of workers.
//   - A query stays within its limits of memory and disk, or fails with a [*MemoryError] or a [*DiskError].
//   - Nothing is left out silently. Records that a pipeline would send to the dead-letter topic are
//     counted in a warning.
//
// The comment on the type run describes the steps, and that on pageReader how columns replace payloads. A query
// with subqueries, joins of whole tables or window functions is several such runs: see the type stagedRun.
package past
