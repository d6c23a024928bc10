// Package uplink connects an edge gateway to its hub.
//
// A [Client] keeps one AMQP connection over WebSocket open, signed in with the gateway's token. It
// renews the token, detects a silent link, and reconnects with back-off. While the connection is up,
// [Client.Current] returns a [Conn]:
//
//   - [Conn.Open] starts a [Session] for a child or module, with its twin, methods and commands.
//   - [Conn.SendBatch] sends stored messages.
//
// A Conn and its sessions never recover. After a reconnect, callers open their sessions again on the
// new Conn.
//
// The Client also makes HTTPS requests with the same token, such as [Client.Scope]. These requests
// do not depend on the AMQP connection.
//
// The gateway's clock may be wrong, so tokens expire by the hub's time. The comment on hubClock
// explains how certificates are verified before that time is known.
package uplink
