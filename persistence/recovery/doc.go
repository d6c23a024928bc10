// Package recovery defines the records from which a core recovers, and their bytes.
//
//   - A [Checkpoint] has the position and the clocks of a core at one commit.
//   - A [JournalEntry] is an input of a core that is not in its input partition.
//   - [ReportRecord] wraps the report of a process, which shares a topic with the checkpoints.
//
// Each record has a checksum, and is written in the oldest version that can hold its content, so that
// older nodes can read the record during an upgrade. A damaged or newer record gives an error that wraps
// [eventlog.ErrCorrupt]. The formats are described in docs/internals/formats.
//
// The package only encodes and decodes. Package actors/host commits and replays the records.
package recovery
