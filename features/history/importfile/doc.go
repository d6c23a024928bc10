// Package importfile reads old readings from CSV, JSON lines and Parquet, for gemello history import. It
// accepts files as spreadsheets save them, and the files that gemello history writes.
//
// [Read] goes over a file twice. The first pass learns how the file spells its dates and numbers, because
// the one line that settles a question can be the last. The second pass converts the rows.
//
// The package never guesses. A date such as 01/02/2024, a number such as 1,234 or a time without a zone
// is an error, unless other lines or an option say what it means.
package importfile
