// Package historysim is the fault test of the history and the latest values, which
// `gemello verify --history` runs.
//
// [Run] starts a hub of one or more nodes as real processes. Their hours and days last only seconds,
// so files are copied, merged and removed all the time. Devices and modules send numbered messages.
// In each round, the node that writes the history is killed, frozen or stopped at a chosen step of its
// work. [Steps] is the part of the test that runs inside a node, and reports those steps.
//
// During the rounds and at the end, the test checks that:
//
//   - the history of a device has each acknowledged message once, unchanged and in order;
//   - a SQL query counts the same messages;
//   - the latest values equal the result of applying the history's messages in order;
//   - the files of finished days have no message twice, never change, and agree on the types of their columns;
//   - readings that are imported twice are there once, and reach no latest value;
//   - a deletion hides exactly a device's earlier messages, imports and latest values, also in the files;
//   - each message of a device with a type keeps its reading.
//
// At the end, all messages must be in the files of finished days, and a query must find nothing while
// these files are moved away. That proves that the answers did not come from the log alone.
//
// The checks use only the admin API and the Parquet library, and share no code with the history. The
// package does not verify timing, and never uses an existing hub.
package historysim
