// Package backupfile reads and writes backup files (docs/internals/formats/backup.md). A backup
// contains a header, the records of the state topic, the hub's settings, files from the data
// directory, the state of alarms and actors, and a trailer.
//
// The trailer holds a checksum of the whole file, sealed with the hub key. The checksum detects
// corruption, and the seal detects tampering. Call Reader.Verify to check the seal once the key
// is available.
//
// A file without a trailer is not a valid backup. A Reader returns ErrPartial for such a file,
// even if the rest of it is readable.
//
// Reading and writing are both streamed, with at most one frame in memory. The package does not
// interpret the data that it stores.
package backupfile
