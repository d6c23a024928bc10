// Package sinksim is the fault test of sinks, which `gemello verify --sinks` runs.
//
// [Run] starts a PostgreSQL server and a hub of one or more nodes as real processes. Three
// pipelines copy the records of an input topic to result topics, so that kills leave aborted
// transactions there. Seven sinks read these topics:
//
//   - "table" adds the rows to an existing table, and "latest" upserts them into a table that it
//     creates. Some rows have a NUL character, which PostgreSQL rejects.
//   - "parquet" and "jsonl" write the same rows to files.
//   - "kafka" copies the same rows as connect-json to a second log, which stands for another Kafka cluster.
//   - "twins" patches twins, and "commands" sends cloud-to-device messages.
//
// In each round, records are produced while one incident happens: a node is killed, frozen or
// stopped, or the second log is killed while PostgreSQL restarts or crashes. At the end, the tables, the
// files and the committed records of the copy must equal the committed rows of the topic,
// each rejected row must be a dead letter, and each action must have
// happened once. The test reads the twins through the admin API, and receives the messages as
// the devices would.
//
// [RunSetBack] is `gemello verify --set-back`. One device's messages go to every kind of sink, the
// history, an alarm rule and an MQTT session. Each round sets the log back to a copy, and every
// acknowledged message that the log has must then reach each destination once.
//
// The package does not verify timing, and never uses an existing hub or database.
package sinksim
