// Package vectors evaluates the leaves of a query over the typed columns of a history file, a page at a time
// and in loops over plain slices.
//
// A [Page] wraps the current history.Page. For each leaf that has a sql.ColumnPlan, a [Leaf] takes two steps:
//
//  1. [Leaf.Select] finds the rows that pass WHERE. It leaves to its caller each row that it cannot decide
//     exactly, or that would cause a remark. Those are the single rows.
//  2. [Leaf.Add] aggregates the other rows between two single rows.
//
// The caller evaluates the single rows with the compiled query, in between. All rows thus reach their groups
// in the order of the file, and sums of floats and warnings are exactly those of a scan without columns.
package vectors
