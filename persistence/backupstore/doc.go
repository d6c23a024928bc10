// Package backupstore keeps the exact backups of one hub in a folder or a bucket, which is called a location.
// docs/internals/formats/exact-backup.md describes what it stores.
//
// A backup is a list of files. The content of each file is an object that is named by its checksum, so backups share
// the files that have not changed. The files' own names would not do, because Pebble's names repeat after a restore.
//
// Guarantees:
//
//   - A list appears only when all of its objects are durable, so an interrupted backup harms no other.
//   - An object is removed only if no list needs it. A list that cannot be read may need any object that is older.
//   - A file that fails its own checksums is never listed as intact, and thinning keeps its last good copy.
//   - No intact object is written twice under one name, so a bucket may forbid overwrites.
//   - Only the hub that owns the location writes to it.
//   - No secret file is stored unsealed, and nobody without the hub key can change a backup unnoticed.
package backupstore
