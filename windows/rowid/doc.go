// Package rowid gives the rows of windows an identity and a version, so that a result topic can be read
// as a table.
//
// A [Label] is the content of a row's [Header]. Rows with the same [Label.AppendIdentity] are versions
// of one row, and their [Rank] decides which version counts. The format is described in
// docs/internals/formats/row-labels.md.
package rowid
