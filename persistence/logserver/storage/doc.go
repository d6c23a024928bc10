// Package storage stores all durable state of the embedded log in one Pebble database.
//
// Each partition of a topic is a sequence of record batches. A batch is stored as received,
// keyed by partition and base offset. A producer is an ID that may append batches with sequence
// numbers. A transaction makes appends to several partitions, together with consumer group
// offsets, visible atomically. The package stores the committed offsets of groups, but does not
// track their members.
//
// One goroutine, the sequencer, owns all mutable state. It adds requests to a Pebble batch in
// arrival order, and fills the next Pebble batch while the previous batch is being synced. When
// a sync completes, the new state becomes visible, waiting readers wake up, and the requests
// are answered. Every acknowledged write is therefore on disk, and the state after a crash is
// exactly the state of the last sync.
//
// If a Pebble commit fails, for example on a full disk or a failed sync, every request in that
// batch and in the next batch fails with KAFKA_STORAGE_ERROR. The sequencer reloads its state
// from Pebble before it takes another request. Reads continue in the meantime.
//
// Errors that have a Kafka error code are returned as unwrapped values of package kerr. Any
// other error is an internal error.
//
// The package never opens a socket, interprets the content of a record, or checks permissions.
package storage
