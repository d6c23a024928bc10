// Package graph is a pipeline as people see it: stages that describe themselves in the words of
// the query, with the rows that pass through them and the state that they hold.
//
// Package sql makes the stages of a script, the cores of all partitions report a [Measurement] for
// each stage that they run, and [Graph.Measure] adds those up. The admin API returns the result as
// JSON, and [Graph.Draw] draws it as text.
package graph
