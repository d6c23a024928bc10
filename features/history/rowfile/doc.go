// Package rowfile writes, merges and reads the Parquet files of the history.
//
// Every file has the same columns, and one more if it has the readings of device types. It may also have
// columns for the frequent members of its payloads, which package shred chooses and fills, and it ends with the
// times and versions of its rows in a form for other programs. Its rows are sorted by key, time, partition and offset.
// docs/internals/formats/history-files.md describes the format.
//
//   - A [Buffer] sorts rows in memory and writes them as a file.
//   - A [Writer] writes rows that are sorted already, and [Merge] uses it to combine files.
//   - A [File] reads the rows that match a filter, and skips the pages of other keys. If the file has
//     columns for fields, a paged filter gets a history.Page instead of the rows.
//
// Writing returns a [Summary], which the caller stores and passes to [Open]. The summary has a
// checksum of the file's footer and page index, and each page has a checksum too. A damaged file
// therefore causes an error, and never returns wrong rows.
package rowfile
