// Package twinfeed brings twins from the devices cores to the queries, through the twin history
// topic (see package twinhistory).
//
// Main types:
//
//   - A [Keeper] exists once per node. It tells the devices cores whether to write the history,
//     creates the topic, and keeps retention from deleting what a rebuild needs.
//   - A [Feed] fills the twin table of one pipelines core, and says when that core has to wait.
//   - A [Follower] does the same for the alarm engine, which also follows the twins without waiting.
//   - [Versions] finds the twins of past readings in any order, for a repair.
//
// Guarantees:
//
//   - The twins that a query sees at an offset depend only on the committed history. They are the
//     same on every node, in every replay, and after the loss of a store.
//   - A pipelines core waits until the devices core of its partition has committed a record. It
//     learns that from the checkpoint, so the two cores need not run on the same node.
//   - A devices core never waits for a query. If the topic refuses records, the core stops writing
//     the history and goes on.
package twinfeed
