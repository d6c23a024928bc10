// Package cluster activates and stops the device actors of one process. Package actors/deviceactor
// implements the actor itself. Packages actors and cluster/peers
// determine which process owns a device, and deliver messages between processes.
//
// Main concepts:
//
//   - A device actor is a virtual actor, so callers never create it. The first message
//     activates the actor, and the actor is stopped (passivated) after it has been idle for a
//     while.
//   - An actor that must stay but gets no messages is parked: only its state is kept, until the
//     next message. A parked actor costs no CPU time.
//   - Each device belongs to a partition, and moves with that partition. The caller specifies
//     the partition, because this package never hashes a device ID.
//
// Guarantees:
//
//   - A process has at most one active actor per device, even if a message arrives while the
//     actor is being passivated.
//   - Messages from one goroutine to one device arrive in order. Passivation loses no messages:
//     a message that arrives too late waits in a bounded queue for the next activation.
//   - Request always returns: when the response arrives, the actor stops, or the context ends.
//   - All queues and tables are bounded. Excess work is rejected with ErrBusy and counted.
//     Only Send may exceed the number of actors, as Options.MaxActivations explains.
//   - A device actor that panics is stopped rather than restarted. The next message activates a
//     new actor, whose state is rebuilt from the log.
//   - The package opens no port. It starts one goroutine, which looks for idle actors until
//     Stop is called.
//
// The package never reads or writes a log or a store.
//
// # Why protoactor's Cluster is not used
//
// The package uses protoactor's actor system (mailboxes, supervision and the process registry),
// but keeps its own table of active actors. The main reason is that protoactor's Cluster places
// actors by membership, whereas the owner of a partition is the process that the log allows to
// commit. The library's Cluster also has these problems:
//
//   - Cluster.StartMember always starts a gRPC server, and panics if it cannot listen on the
//     TCP port. It then sleeps for one second, and Shutdown sleeps for two more.
//   - Its Request ignores contexts, and pauses for only nanoseconds between retries.
//   - Its placement actor loses messages that are queued behind a passivation.
//   - Its receive timeout changes the actor's state from the timer's goroutine.
package cluster
