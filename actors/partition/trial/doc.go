// Package trial performs a dry run of one pipeline over records in memory. It uses the same
// cores as a node, but no store, log, port, goroutine or clock.
//
// Main types:
//
//   - [Options] holds the pipeline definition and, for each source, the [Record] values in
//     arrival order.
//   - A [Result] holds the rows of each output, and the records that would go to the late or
//     dead-letter topic. It can also explain how a row was computed, or why a row is missing.
//
// Only the arrival times of the records advance the time. After the last record, the run
// continues until all windows have closed, so it returns the rows that a node would eventually
// write. The same options always produce the same result, byte for byte.
package trial
