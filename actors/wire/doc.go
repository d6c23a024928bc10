// Package wire encodes and decodes the messages that actors exchange. The sender and the
// receiver may run different versions of gemello.
//
// A message is plain data, and all of its content must be in exported fields. Each message type
// is registered under a name that never changes, and fields are identified by name. A decoder
// ignores unknown fields and leaves missing fields empty. A new version may therefore add
// fields and types, but must not change the meaning of existing fields or types.
//
// Test builds also encode and decode messages within a single process. Process-local data does
// not survive the round trip, so tests detect code that depends on it.
package wire
