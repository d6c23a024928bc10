// Package pattern finds the matches of MATCH_RECOGNIZE. A [Stage] runs one sql.Match.
//
//   - An attempt is the search for the match that begins at one row.
//   - A way is one assignment of an attempt's rows to the pattern's variables. Users know it as a
//     partial match. It consists of a place in the pattern and of registers, and keeps no rows.
//   - A register is an aggregate that a condition or a measure reads, such as MAX(A.temp).
//
// The match of an attempt is the one that a backtracking matcher would find first. It is emitted as
// soon as no preferred way is left, or when the attempt's duration ends.
//
// The package never reads a clock, starts a goroutine or depends on map iteration order. Its state is
// described in docs/internals/formats/patterns.md.
package pattern
