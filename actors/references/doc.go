// Package references stores the reference data of pipelines, and keeps the data of topics current.
//
// All data is part of the hub's settings (docs/internals/formats/references.md), so it reaches every
// node in the same order as the pipelines, and is in every backup.
//
//   - A [Version] is an immutable snapshot of one reference. Its rows are stored in compressed
//     chunks that are named by their content, so versions share the chunks that did not change.
//   - [Store.Put] adds versions. The partitions switch to the newest one by themselves.
//   - One node of the hub reads the topics that references name, and stores a version when their
//     content changes. Offsets alone could not name a version, because compaction deletes the
//     records that a replay would have to read.
//   - The same node deletes the versions that no checkpoint lists any more.
package references
