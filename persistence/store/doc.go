// Package store keeps the state of one core on local disk, in a Pebble database.
//
// A Store belongs to one core and has a single writer. It holds the core's state up to some
// position in the input, and an Applied record that identifies that position. A Batch collects
// changes in memory. Flush makes a batch and its Applied record durable in one atomic step.
// Scratch is a temporary area for state that does not fit in memory between two flushes. Its
// contents do not survive a restart.
//
// Guarantees:
//
//   - After a crash, the contents and Applied both come from the same Flush: either the last
//     successful Flush, or the Flush that was in progress.
//   - Only Flush changes what a reader sees. A Flush that returns an error has changed nothing.
//     The exception is ErrFailed, after which the outcome is unknown until the store is
//     reopened.
//   - A damaged file never causes wrong data to be returned. It causes ErrCorrupt, or reverts
//     the store to an earlier Flush. Reverting is harmless, because the caller replays the log
//     from Applied.
//   - A full disk causes ErrDiskFull. Reads continue to work, and flushes work again when space
//     is available.
//
// The package never retries an operation, reads the log or decides when to flush. The caller
// must flush only when everything that the core has applied is committed. The caller defines
// the keys and values, except that stage 0 is reserved (see Stage).
package store
