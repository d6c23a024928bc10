// Package partition contains the types that the two cores of a partition share. A core is a
// deterministic state machine. The core in package devices manages identities and twins. The
// core in package pipelines manages the windows of all queries over one source. Neither package
// imports the other.
//
// Main concepts:
//
//   - The input of a core is a record, a clock tick or a change of query plans. The output is
//     state changes and [Effects].
//   - Effects contain the output records and journal entries that the host writes in one Kafka
//     transaction, and the replies that the host sends as soon as the record is applied.
//   - The position of a core is the offset of the next record that the core will read.
//   - The journal records every input that is not a record of the log. Each entry stores the
//     position before which it applies.
//
// The state of a core depends only on the records, in offset order, and on the journal. A core
// cannot observe when a commit or a flush happens. A replay from any saved state therefore
// produces the same state and the same output, byte for byte.
//
// A core never reads a clock, starts a goroutine, or calls the log or a store directly. It
// reads saved state through [windows.State]. It writes state through [windows.Batch], and only
// when the host signals that everything applied so far is committed. A core must be used by
// only one goroutine.
package partition
