// Package twins holds the twins that the queries of one pipelines core read.
//
// A [Table] has the twins of one partition as of the core's position, reduced to the columns that
// the queries use. It is not saved. The caller fills it from the twin history (package twinhistory)
// whenever a core starts or its queries need other columns.
//
// For alarm rules, a table also says which devices exist and which conditions select them ([Selection]).
//
// The package is pure.
package twins
