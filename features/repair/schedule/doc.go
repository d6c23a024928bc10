// Package schedule decides which windows of a pipeline are repaired, and when.
//
// A [Ledger] has all pending work of one pipeline, and hands the work out in pieces. Its size is limited
// whatever the devices send: if marks do not fit, they become coarser, but none is dropped. What a piece cannot compute
// goes to the doubtful windows of the ledger's tables.
//
// The package is deterministic. It gets the time as an argument, and does no I/O.
package schedule
