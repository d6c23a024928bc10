// Package children serves the clients of an edge gateway, with and without a connection to the hub.
// The clients are the gateway's child devices, their modules, and the gateway's own modules.
//
// A [Hub] wraps the node's own admission, so clients always sign in against copies of their
// identities in the gateway's devices core, and their telemetry takes the node's usual path. The
// package adds what needs the hub:
//
//   - It keeps the copies current (scope.go, lookup.go). It writes only what has changed (store.go).
//   - It opens a session on the hub for each connected client (relay.go). The session carries desired
//     and reported properties (twin.go), direct methods (methods.go) and cloud-to-device messages
//     (commands.go).
//   - It records when a child first uses a new certificate from the hub's CA (certificates.go).
//   - It keeps the identities of the gateway's own modules, whose keys never leave the gateway
//     (modules.go).
//
// A reported patch is durable on the gateway before it is acknowledged, and reaches the hub at least
// once. No client waits longer than a few seconds for the hub; after that it is served from the copy.
package children
