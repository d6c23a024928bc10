// Package doubts describes the windows of a result table whose rows may be wrong or missing.
//
// A [Set] lists such windows, each for one device or for all, with a [State] and a coded cause. A [Table] is what a
// reader knows of one topic. It gives the state of a row, and the warning for a range.
//
// The package is deterministic, and does no I/O. Package features/repair/schedule decides what enters and leaves
// a set, and docs/internals/repair.md has the design.
package doubts
