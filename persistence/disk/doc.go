// Package disk monitors the disk for the embedded log and the state stores. It reports the free
// space, and detects when a database's directory has disappeared.
//
// Main types:
//
//   - [Patient] makes writers wait for free space in cases where a database could not recover
//     from a write error.
//   - [FullError] tells the user how much space a full disk lacks.
//   - [Home] detects that a directory was deleted, replaced or unmounted while in use.
//   - [Quota] simulates a disk of a given size for tests.
//
// The package does not decide which writes to accept or reject. The code that owns each
// database makes that decision.
package disk
