// Package newest finds the records of a result topic that a newer version has replaced. All readers of
// tables share this step: queries through package table, and exports and charts directly.
//
// The caller describes its records with a [Summary]. If the summary [Summary.IsTable], the caller lets
// [Resolve] read the records, and then leaves out those that the [Index] hides.
package newest
