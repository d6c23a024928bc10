// Package torture verifies that a log kept its guarantees after it was killed while clients
// were using it.
//
// Main types:
//
//   - The [Ledger] records what the clients observed: what each [Producer] sent, which records
//     and transactions were acknowledged, and which offsets each consumer group committed.
//   - The [Account] records what the log contains at the end, with and without aborted records,
//     and what readers saw earlier.
//   - The [Verdict] compares the Ledger with the Account.
//
// The verdict checks that:
//
//   - no acknowledged record is lost, moved, duplicated or reordered;
//   - no transaction is partly visible or left open, and no aborted record is visible;
//   - no group offset is lower than the offset that was committed;
//   - a consume-transform-produce chain wrote exactly one copy of each record below its
//     committed offset, and no copy of any later record.
//
// The caller runs the clients, kills the log, and fills in the Ledger and the Account. This
// package's test does so with real processes, and the test of package storage does so in
// memory.
package torture
