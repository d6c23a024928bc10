// Package eventlog is the hub's client for the Kafka-compatible log. The rest of a node uses
// the Kafka client library only through this package.
//
// Main types:
//
//   - [Log] is the connection to a log. It manages topics and reads records.
//   - [Appender] writes to the device log, durably (acks=all) and outside transactions. Its
//     buffer is limited in records and bytes.
//   - [Reader] reads committed records from directly assigned partitions, starting at explicit
//     offsets.
//   - [Cursor] reads a partition on behalf of a client. All cursors share one memory budget.
//   - [Term] is the lifetime of one producer for a transactional ID. It commits batches of
//     records.
//   - [Copier] writes a Kafka sink's records to a topic of any log, together with the sink's position.
//   - [Trail] identifies the records before a position, so that a reader notices a log that was set back.
//
// There are eight ways to read. Choose one of them before you add another. The budget is the memory
// that all cursors share, so that slow or numerous clients cannot exhaust the node's memory.
//
//	Method         Reads                               Budget    Use it for
//	NewReader      many partitions, without end        optional  the input of a core or a sink
//	NewCursor      one partition, on demand            yes       a client that may stall
//	NewTail        one partition, without end          yes       waiting without holding memory
//	FollowCommits  a compacted topic, in commit order  no        passing open transactions
//	ReadRange      a range, in large fetches           no        the node's own work, such as recovery
//	ScanRange      a range, through a cursor           yes       a client's request
//	VisitRange     a range, without copying records    no        scans whose number the caller limits
//	ReadSnapshot   the newest value of each key        no        loading state while its writer runs
//
// To find a single record, use [Log.FirstMatch], [Log.LastMatch], [Log.LastByKey] or [Log.LastCommitted].
//
// Guarantees:
//
//   - [Partition] is the only partitioning function, and matches Kafka's default partitioner.
//   - If Append succeeds, the record is in the log. After an error, the record may or may not
//     be in the log, and the sender must retry.
//   - A reader never skips records. If its position has been deleted from the log, that
//     partition fails with [ErrOffsetOutOfRange], and the position is not reset.
//   - If a topic continues a topic of an earlier log ([Log.Continue]), all of its offsets are
//     greater than the offsets of the earlier topic.
//   - [Log.FollowCommits] delivers a record as soon as its transaction commits, even if earlier
//     transactions are still open.
//   - [Term.Commit] is atomic for read_committed consumers, and returns nil only if the commit
//     is known to have succeeded. Any error closes the term permanently.
//   - [Classify] is the only function that decides what an error means for a caller.
//
// The package never joins a consumer group, creates a topic implicitly or retries a commit.
// It never logs keys, values or credentials.
package eventlog
