// Package marks defines the notes by which a pipeline asks for repairs.
//
// A pipelines core collects each [Mark] in a [Set], and writes that set to the topic <hub>.repairs in
// the transaction that commits the marked input. See docs/internals/repair.md.
package marks
