// Package placement decides which process of a hub should run the cores of each partition, and
// when that process may take over.
//
// Main types and concepts:
//
//   - A [Member] is a process that this process considers alive.
//   - The owner of a partition is the process that wrote its newest committed checkpoint. All
//     processes read this from the log, so they agree on the owner.
//   - The home of a partition is the process that should own it ([Assign]). Its heirs are the
//     processes that keep its standby copies. Both are computed from the current owners and
//     from the names and weights of the nodes ([Rank]).
//   - A [Report] lists the peers that a process can reach, and is published through the log. If
//     not all processes can reach each other, one group continues ([Winners]) and the other
//     processes release their partitions.
//   - A [Table] holds this process's view of the members, owners and reports. [Table.Steps]
//     returns the actions that are due.
//
// Guarantees:
//
//   - No process takes a partition whose owner still commits, unless the owner releases it.
//   - Some process takes every partition that has no owner, even if other processes are cut
//     off.
//   - If two processes try to take the same partition, the only cost is a short delay, because
//     only one of them can commit. Safety depends only on fenced transactions.
//
// The package never reads a clock. Callers pass the time from a monotonic clock, which may have
// any origin.
package placement
