// Package twinhistory defines the twin history: the records in which a devices core tells the
// pipelines what each twin was at each offset of the device log.
//
// The device log cannot tell that, because it holds requests. The devices core may refuse a patch,
// and jobs and configurations change twins without a record for each twin.
//
// Main concepts:
//
//   - A run is a stretch of the device log for which the history is written. A run starts when a
//     query needs twins, and ends when no query needs them any more.
//   - A version is a twin after a change, with the first offset for which it holds.
//   - A snapshot lists all twins as they were at one offset. Each run starts with a snapshot, and
//     later snapshots make the records before them unnecessary.
//   - The [State] of the [Writer] is part of the devices core's checkpoint. It tells a reader how
//     many records there are for the committed part of the device log.
//
// The package is pure. docs/internals/formats/twin-history.md describes the bytes.
package twinhistory
