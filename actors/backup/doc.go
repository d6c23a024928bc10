// Package backup copies the state of the actors that users write into a backup, and back into a log.
// Package sql/actor describes that state, and docs/internals/formats/backup.md the entries.
//
// A backup calls [awaitActors], takes its copy of the settings, and makes a [actorSnapshot] of the actors in that
// copy. A restore shows all entries to a [actorPlan], creates the plan's topics, and writes the records that the
// plan makes of the entries.
//
// # Invariants
//
//   - Each partition of a state is as of the end of one transaction, so its keys fit its position.
//   - A state whose topic was missing has no entries, and a restore creates no topic for it. The restored
//     pipeline is therefore suspended like the original, and does not start from nothing.
//   - Memory does not grow with the number of keys. A restore keeps the ID of each device, though, so that it
//     can leave out the keys of deleted devices.
//
// # Actors that feed actors
//
// Partitions commit independently, so some rows are always on their way from one actor to the next, and a
// backup has no such rows. The order in which [snapshotActors] notes the ends of the topics decides their fate.
//
//   - Over a topic, the restored pipeline reads its input again, and each actor drops the rows that it has
//     had. So the listener comes last, after a wait for the rows that the first actor will not emit again.
//   - Over devices, nothing is read again and no position is kept. So the listener comes first, or it could
//     get the row of a timer twice. It misses the rows that were on their way.
package backup
