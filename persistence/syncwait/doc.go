// Package syncwait decides when a write waits for other writes, so that they share one disk sync
// or one Kafka request.
//
// A sync costs about the same for one message as for a hundred. At full speed, the messages that
// arrive during one sync share the next sync without any waiting. A fleet that sends at an even pace
// never gets that benefit, because each sync is over before the next message arrives.
//
// The type policy holds the rules, and takes the time as an argument. A [Scheduler] applies these
// rules with a timer. The package never sees the data, and changes only when a write starts: an
// acknowledgement still means that the write is on disk.
package syncwait
