// Package tables has the rules by which windows enter and leave the doubtful set of a result table.
//
// A [Table] is the stored set of one pipeline and one topic. The comment on that type has the invariants, and
// docs/internals/repair.md the design. The package is deterministic: it gets the time as an argument, and does no I/O.
package tables
