// Package backup takes a backup file of a running hub, and restores such a file into an empty log. Package
// persistence/backupfile reads and writes the file, which docs/internals/formats/backup.md describes.
//
// An exact backup is a copy of the whole log instead, which package features/backups makes. [Resume] (exact.go)
// prepares that copy for a node.
//
// # What a backup file has
//
// Each part has its own files. A name that ends in _take reads the part from the hub, and a name that ends
// in _restore writes it back.
//
//	devices_*          identities, twins, queues, jobs and campaigns: the state of the devices cores
//	settings_*         the hub's settings, such as the definitions of pipelines
//	position*          how far one pipeline has read and written, and what it loses; start at position.go
//	pipelines_*        the restore of all pipelines, with losses along chains and new versions for their rows
//	actors*            the state of the actors that users write
//	former_twins       the earlier twins that repairs need
//	owned_topics       the topics of features, such as the state of alarms
//	topic_settings_*   the partitions and retention of topics
//
// The caller can add files of the data directory. A backup has no telemetry, no records of users' topics and
// no open windows. A restored pipeline computes its open windows again if its source topic has outlasted the hub.
//
// # Taking a backup
//
// [Take] (take.go) does not stop the hub, so the parts are from slightly different moments, and their order
// matters. It first copies the small parts, and notes the offsets at which the state of devices and actors
// ends. Then it writes the file, and reads that state from the log as it goes.
//
// # Restoring a backup
//
// A restore needs no node, and may change the number of partitions.
//
//  1. [PlanRestore] (restore_plan.go) checks every entry, so that a bad backup is refused before any write.
//  2. [Restore] (restore.go) creates the topics (restore_prepare.go).
//  3. It reads the file again, and writes the records in batches (restore_writer.go).
//  4. It commits the settings last, so a hub that has its settings is complete.
package backup
