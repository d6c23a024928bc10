// Package rowstore keeps the state of stream operators: joins, analytic functions, and sliding and
// session windows.
//
//   - [AppendRow] and [DecodeRow] convert rows to bytes and back.
//   - [Reorder] takes rows in any order and returns them in the order of time.
//   - [Rows] keeps rows in the order of time and finds them by key.
//   - [Map] keeps a value and a timer for each key.
//   - [Seen] remembers the keys of a recent period.
//
// The containers have these things in common:
//
//   - Each container needs a [stage.Storage] with a prefix of its own; see [stage.Storage.Part].
//   - A container counts its memory against the budget. When the budget is exceeded, it moves data
//     to scratch space, or drops data from memory that it can read again from the store. Results
//     never depend on where the data is.
//   - Save writes the changes since the last Save. Its batch must take effect before the next call
//     to the container.
//   - Load must be the first call, if it is called at all. The container keeps reading from the
//     state that Load was given, or else from Storage.Store, so Save must write to that state.
//   - Reading from disk can fail in almost any call. Like bufio.Scanner, a container then stops
//     returning data, and Err reports the first error. An operator returns Err at the end of its
//     own Add and Advance, and is then thrown away.
//   - Release returns the memory to the budget. The owner of the prefix deletes what remains in
//     scratch space.
//
// The package is deterministic, and a container belongs to one goroutine. The stored formats are
// described in docs/internals/formats/rows.md.
package rowstore
