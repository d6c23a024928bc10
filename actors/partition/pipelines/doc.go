// Package pipelines is the core that runs all queries over one partition of a
// source: a function of its records and the journal.
//
// Nouns:
//
//   - A [Definition] is what a user applies. A plan is a set of them that begins to
//     hold at one position, which the journal says.
//   - A pipeline is one definition at work: its timeline gives each record a time
//     and says how far time has come, its windows hold what is not closed yet.
//   - The arrival clock says when records came. Of records that a producer stamped,
//     a guard keeps those that claim to be from the future from moving it.
//   - A rewind is the position from which a pipeline could be rebuilt, should its
//     saved state be lost.
//   - A [Barrier] is the position from which the core follows a newer version of the rules.
//
// What the core promises stands in package partition.
package pipelines
