// Package births keeps the Sparkplug births that one pipeline has read from one partition.
//
// A [Table] says which birth held for a scope at an offset. It reports each of its changes as a record
// for a compacted topic, and [Table.Load] reads those records back. The package is deterministic. How
// the pipelines core uses the tables is explained at its type birthTables.
package births
