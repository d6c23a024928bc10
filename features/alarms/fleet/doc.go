// Package fleet gives the alarm engine its view of the devices: which devices exist, which rules select
// them, and the twin columns that conditions read.
//
// A [View] has one table for each partition of the device log, and fills it from the twin history (see
// package twinfeed). It stores nothing. A device takes 21 to 43 bytes, because a table has hashes in place
// of IDs, and twins with equal columns share one row.
//
// Guarantees:
//
//   - After [View.Await], the view of a partition is exactly that of the message's offset, on every node
//     and after every restart.
//   - [View.Follow] never waits for the devices core, so rules that read no twins are not delayed. It
//     never moves the view beyond the engine's next message.
//   - Whenever a partition has been loaded, the view reports each of its devices once, as they are then.
//     It does not report the changes that led there, because the engine has handled them before.
package fleet
