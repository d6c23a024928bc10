// Package persistence contains no code. It documents the durability guarantees that these
// subpackages provide together:
//
//   - eventlog is the hub's client for the Kafka-compatible log.
//   - logserver is the embedded log, which implements the Kafka protocol.
//   - recovery defines the checkpoints and journal entries that a commit stores.
//   - store keeps the state of each partition in Pebble.
//
// Four more subpackages support them. Package backupfile defines the backup file format, package
// disk monitors free disk space, package pace keeps background database work from delaying
// requests, and package syncwait lets writes share a disk sync.
//
// Three subpackages serve stored data to clients. Package feed serves the events topic to Event
// Hubs readers, package files is the blob server for uploads and update images, and package spool
// keeps the result of a query until its client reads it.
//
// Package logtest runs an embedded log for a test.
//
// # Terms
//
//   - The log consists of topics, which are divided into partitions of records. The device log
//     is the hub's input topic, and is never written inside a transaction.
//   - A core is a deterministic state machine that reads exactly one input partition.
//   - A term is the lifetime of one producer for a core's transactional ID. A core has one term
//     at a time, and starting a term fences all earlier terms.
//   - A commit is one Kafka transaction within a term. It contains everything that the core
//     produced for a range of input: output records, changelog records, journal entries and a
//     checkpoint. The checkpoint holds the matching input offset, clocks, journal position and
//     outbox position.
//   - The journal records everything besides the input that affects a core: idle clock ticks,
//     arrival timestamps, changes of plans and settings, and suspensions. Each entry stores the
//     input offset before which it applies.
//   - The store is a copy of the core's state on local disk, together with the input offset up
//     to which that state is applied.
//
// # Atomicity
//
// The records of one commit become visible together or not at all. The store moves from one
// applied offset to the next in one atomic step, together with all state for that offset.
//
// The commit and the store update are not atomic with each other, and do not need to be. The
// commit happens first, and the store only receives state that a commit already covers. The
// local state is therefore never ahead of the log.
//
// # Acknowledgements
//
// A device receives its acknowledgement after the log has acknowledged the record with
// acks=all. A reply that depends only on the records so far is sent when the record is applied.
// A reply that depends on the journal or on clock ticks is sent after the commit that contains
// them. Results are written only as part of a commit.
//
// # Recovery
//
// After a crash, a new term reads the core's newest checkpoint and opens the store. It replays
// the input from the store's applied offset to the checkpoint's offset, applies journal entries
// at their positions, and discards the effects. The state depends only on the input and the
// journal, so the replay reproduces the state at the time of the commit. Losing the store costs
// time, but no data.
//
// # Duplicates
//
// A device that receives no acknowledgement resends its message, so the device log may contain
// the message twice.
//
// Input after the last checkpoint is processed again after a crash. The output of the first
// attempt belongs to an aborted transaction, so a read_committed consumer never sees a result
// twice.
//
// If the outcome of a commit is unknown, the term ends. The next term learns the outcome from
// the checkpoint, and never retries the commit.
//
// # Prohibited operations
//
//   - A term never commits after a produce error.
//   - A fenced term never writes to the store.
//   - The hub never reads its position from consumer group offsets. It writes those offsets
//     only for external lag monitoring tools.
package persistence
