// Package actor runs the actors that users write: FROM actor.NAME(source PARTITION BY key).
//
// Every other operator is rebuilt by replaying a bounded part of its input. An actor's state can depend on
// a row from years ago, so the operator has two parts:
//
//   - A [Stage] puts rows and timers into the order of time, and makes the calls. Its only state is the
//     rows that wait for the watermark, and a replay rebuilds those as usual.
//   - A [Table] has the state and the timers of each key, and the [Position] of the last row. It belongs to
//     the partition's core, so it outlives the stages of edited and suspended pipelines.
//
// # Steps
//
//  1. The stage calls the actor, passes on the emitted rows, and stores the outcome in the table. The core
//     never commits between these three.
//  2. Each commit writes the changed keys and the position to the actor's compacted topic, in the
//     transaction that has the emitted rows.
//  3. The local store has a copy of the table, with an offset of that topic. A recovery or a standby
//     copy reads the topic from that offset on, or from its start if the store is lost.
//
// # Invariants
//
//   - The topic is the truth. After a recovery, the table is what the last commit has made it, however
//     much input was replayed.
//   - A replay never calls an actor. So code can change at any commit, and a standby runs no JavaScript.
//   - Positions only rise, and a row at or below the table's position is dropped. So a step that is
//     repeated after a crash or a suspension continues with the first call that was not committed.
//   - A key of a device has an offset of the device log at which that device existed. So a new device with
//     the same ID does not get the key's state, even if the stage never sees the deletion.
//   - Only one stage at a time uses a table. In an edit, the new run waits until the old run has passed
//     the switch time.
//
// Why not replay the calls from a snapshot of the table: a replay would need the code of that time, and the
// log would have to keep the input since the snapshot. Why a topic for each actor: a recovery reads only
// its own keys, and deleting the topic removes any number of keys without a core that writes tombstones.
//
// docs/internals/formats/actor-state.md describes the records.
package actor
