// Package history connects the history to a node. It decides whether and where the hub keeps a
// history, runs the recorders that copy the log to Parquet files, and reports their state. The
// comment on the type keeper says which node of a cluster records.
//
// The other parts of the feature are:
//
//   - recorder and reader, which write and read the files, and manifest, which lists them
//   - shred, which chooses and fills the files' columns for fields
//   - persistence/history, which has the types that those packages share with queries
//   - historyapi, statusapi and editapi, which have the routes of the admin API
//   - importfile, which reads the files that users import
//   - deletions, which stores whose past is deleted, and the record kind forget in actors/partition/devices
//   - corrections and amend, which void and correct readings, and backdate tags
//   - witness, which notes what a repair must know about a source's topic to tell what the source has lost
//   - rewrite, which replaces the readings of stored messages
//   - running, which lists and cancels queries
//   - topics, which stores which topics have a history, and which result topics have a mirror instead
//   - sql/past, which runs SQL over the past
//   - the history keys in hub/config, and the stored settings in actors/settings
//   - the option "history" of a topic, in hub/topicadmin
//   - the commands history and sql in cmd/gemello/datacmd
package history
