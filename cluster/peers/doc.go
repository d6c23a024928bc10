// Package peers tracks the live processes of a hub and carries messages between them.
//
// Main concepts:
//
//   - A process is one run of a node, and has a unique name. A restarted node is a new process,
//     even at the same address.
//   - A member is a process that the other processes consider alive. The view is the set of all
//     members, including this process.
//   - A link carries messages to another member. Each member in the view has one link, which is
//     either up or down. A broken link reconnects for as long as the member stays in the view.
//   - A stranger is a client that connects to either of the two cluster ports without the hub
//     key.
//
// Guarantees:
//
//   - A member that shuts down leaves the view immediately, and a member whose process dies leaves
//     it after 1 to 2 seconds. A member that only falls silent stays for the failure timeout, which
//     grows while processes stall. Members find each other again within seconds after the network
//     recovers.
//   - Messages from one process are handled in order, one at a time, and at most once. Link
//     events are ordered with the messages: up, then messages, then down.
//   - Request returns when the response arrives, the link breaks, or the context ends. After
//     ErrBusy or ErrUnreachable, the message was not handled. After ErrBroken, the outcome is
//     unknown.
//   - No call blocks on a slow, frozen or dead member. A message that does not fit in the queue
//     is rejected with ErrBusy, and a link that is silent for the failure timeout breaks.
//   - Queues, buffers and connections are bounded. Connections from strangers are also bounded,
//     and are dropped and counted.
//   - Both ports accept only peers that have the hub key. The keys in use are derived from the
//     hub key and rotate weekly. Clocks may differ by days, and a process that starts with a
//     wrong clock adopts the key period of its peers while it is still alone.
//
// The package knows nothing about devices or partitions, and makes no ownership decisions. A
// view is only a hint about which process should try to take a partition, and two processes may
// have different views.
package peers
