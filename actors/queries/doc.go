// Package queries runs device queries across all partitions.
//
// Main types:
//
//   - [Queries] returns results one page at a time. It scans each partition in short steps, and
//     uses an index if a suitable index exists.
//   - [Live] keeps the results of live queries up to date. Readers receive an event for each
//     added, changed or removed row. A core only collects the changed documents, and other
//     goroutines in the same process evaluate them.
//   - [Indexer] keeps the indexes of this process's partitions in sync with the settings, and
//     automatically creates indexes for frequent queries.
//
// Guarantees:
//
//   - A query blocks a core for at most one scan step at a time.
//   - An index affects the speed of a query, but never its result.
//   - The reader of a live query receives every change, or an event that reports missed
//     changes.
package queries
