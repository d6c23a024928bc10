// Package destination stores whole files in a [Folder] or an S3 [Bucket]. The file sink, the
// history and backups use it.
//
// Guarantees:
//
//   - A file appears under its name only when it is complete and durable.
//   - Writing never leaves less than [Disk.KeepFree] on a local disk.
//   - A symbolic link cannot lead out of a folder's root.
//   - A bucket uses only the credentials that it is given, and no error contains them.
package destination
