// Package edgebatch is the format in which an edge gateway forwards messages to its hub
// (docs/internals/formats/edge-batches.md).
//
// The gateway attaches a sending and a receiving AMQP link to [Address] and sends one [Batch] at a
// time, as the only data section of an AMQP message. When all messages of the batch are in the hub's
// log, the hub sends an [Answer] and accepts the delivery. After any other outcome, some messages may
// be in the log, and the gateway must send the batch again with Repeat set.
//
// [Decode] takes untrusted input: it allocates little more than [MaxBytes], whatever the payload claims.
package edgebatch
