// Package deviceactor implements the device actor: the one place in a hub that knows whether a device is
// connected, and what is on its way to the device. A module has an actor too.
//
// The actor is virtual, so nobody creates it. The first message activates the actor on the node that owns
// the device's partition. Package cluster stops an idle actor, and parks the actor of a quiet connection as
// a few bytes (parked.go).
//
// The device may be connected to a second node, and the caller may use a third:
//
//	device <--> Connections <--> actor <--> Caller <--> API, jobs
//	                               ^
//	                               | notices, reads, locks of commands
//	                               v
//	      device log ------> devices core
//
// The actor stores nothing durable. Identities, twins and queued commands belong to the devices core
// (package actors/partition/devices), which changes them only by records of the device log. Telemetry and
// twin requests bypass the actor.
//
// # What the actor does
//
// Start with actor.go, which has the actor's state and lists every message that the actor takes.
//
//   - Sessions (session*.go). A device has one current session, and a new connection closes the previous
//     one. A persistent MQTT session outlives its connection.
//   - The twin (twin.go). The actor passes each change of the desired properties to the device, in order.
//   - Direct methods (method_*.go). A call stays in the actor's queue until the device has subscribed and
//     answered, or until the call times out.
//   - Commands (command_*.go), which are cloud-to-device messages. The actor has the core lock a few
//     commands at a time, and fetches more as the device settles them.
//
// # The ways in
//
//   - [Connections] (connections*.go) is for the device protocols. It holds each [Client] of this process.
//     An actor knows only the ID of its session, and that ID names the process.
//   - [Caller] (caller*.go) is for the service side.
//   - [System] (system.go) is for the node. [Options] lists all that the package needs from the node.
//
// They reach the actors by messages (messages.go), which transport.go delivers within the process or to
// another one. Nodes of different releases exchange these messages, so their names and fields must stay.
//
// # When a partition moves
//
// Devices stay connected, and no state of an actor is handed over:
//
//  1. A planned move waits a while for the method calls in progress (method_moves.go). Then the old owner
//     stops its actors.
//  2. The new owner holds method calls and twin changes until it knows all sessions (session_gathering.go).
//  3. Every process announces its sessions in that partition (connections_announce.go).
//  4. Each new actor compares its session with the core, and sends what the client has missed
//     (session_resume.go).
//
// Steps 3 and 4 also repair the loss of messages after a link between two nodes has broken.
//
// # Guarantees
//
//   - A late message of a replaced connection never ends the current session.
//   - A method call is sent to the device at most once.
//   - A command is locked in the log before it is sent, so a lost delivery is repeated.
//   - A connection is closed if a change of its identity makes its credential invalid.
//   - Mailboxes (mailbox.go), method queues and the number of connections are bounded.
package deviceactor
