// Package invariants provides assertions that are checked in test builds and skipped in release
// builds. A failed assertion panics, because continuing with invalid state would hide the cause of
// the bug.
//
// Use an invariant only for an assumption about the program itself. Report bad input, a full
// disk or a misbehaving peer as an error.
package invariants
