// Package sinks delivers the committed records of a topic to a destination outside the log,
// such as a database table, a folder or a webhook.
//
// A kind of sink is a package below this one. It implements [Sink] and [Writer], which only
// know how to write a batch, and it passes the test suite in package sinktest. Everything else
// is the same for all kinds and is done by the [Worker]: reading, batching, retries, isolating a
// bad record, dead letters, positions and lag.
package sinks
