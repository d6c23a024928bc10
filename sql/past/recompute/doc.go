// Package recompute finds the records that make a pipeline's result topics what punctual delivery would
// have made them. It writes nothing itself.
//
// [Compile] makes a [Pipeline] of a stored definition. [Pipeline.Run] lets package past compute the rows of
// a [Piece], compares them with the newest versions in the result topics, and emits each difference as a [Change].
//
// Guarantees:
//
//   - If part of a row's input is gone, a complete row stays, and is reported as [Kept]. A missing or incomplete
//     row gets the best values that are left, and is marked as incomplete.
//   - The [Findings] name every window of the piece that was not computed from all of its input.
//   - Once the changes are written, the same piece gives no changes. After only some of them, it gives the rest.
//   - A run stays within its limits of memory and disk, or fails with [ErrTooLarge].
//
// The comment on the type repair describes the steps.
package recompute
