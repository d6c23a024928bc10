// Package shred decides which members of JSON payloads get columns in the history's files, and splits rows
// into the values of those columns.
//
// A file is written in these steps:
//
//  1. A [Sample] counts the members in some of the file's rows.
//  2. The source's [Registry] turns the sample into a [Plan]. The registry keeps the type and the spelling of
//     a name the same in all files of the source.
//  3. A [Splitter] gives each row its values and its [Marks].
//
// A reader uses a [Layout] to find the column of a member, and the marks of the rows whose columns do not tell
// that member's value. For all other rows, the column has exactly what package sql would parse. So the
// choice of columns affects the speed of a query, but never its answer.
//
// The package does no I/O. docs/internals/formats/history-files.md describes what is stored.
package shred
