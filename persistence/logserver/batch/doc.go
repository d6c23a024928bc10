// Package batch reads and writes record batches in Kafka's message format v2.
//
// A batch consists of a 61-byte header and its records, which may be compressed as one block.
// The header holds a base offset, and each record holds a delta from that offset. A control
// batch contains one record that ends a transaction.
//
// Use Check to validate untrusted input. It verifies the lengths, the counts, the checksum
// (CRC-32C from the attributes to the end) and the structure of each record, including
// compressed records. It also limits the decompressed size.
//
// The setters change the fields that the server assigns (base offset, leader epoch and append
// time) in place, and keep the checksum valid.
//
// The package reads no clock, does no I/O, and leaves no goroutine running after a call
// returns.
package batch
