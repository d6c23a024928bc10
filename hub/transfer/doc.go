// Package transfer runs the jobs that import devices from blobs and export devices to blobs
// (azure-iot-wire 5.7). The blobs use the line format of api.Mover, which the admin API also
// uses.
//
// Main concepts:
//
//   - A job is an import or an export. A hub runs one such job at a time.
//   - [Containers] provides access to the job's blobs.
//   - A run is the work of one process on a job. After a crash or a takeover by another
//     process, a new run continues from the progress that is stored in the job's record.
//
// Guarantees:
//
//   - A job eventually finishes even if nodes fail, unless it is canceled.
//   - An export blob is written completely or not at all.
//   - An interrupted import produces the same devices as an uninterrupted import, provided that
//     nothing else changes those devices in the meantime.
//   - Memory use depends on the length of the lines, not on the number of lines.
package transfer
