// Package workload serves the workload API of IoT Edge, which signs a module's tokens, encrypts its
// data, issues its server certificates, and tells it which CAs to trust.
//
// Each module has one Unix socket, and the socket is the module's only credential: a request on it
// can use that module's key and no other. The key itself never leaves the gateway.
//
// A socket is alone in a directory, and drivers give a module that directory rather than the
// socket. The directory outlives the gateway's process, so a container that keeps running finds
// the new socket after the gateway has restarted. Every user may connect to a socket, because a
// container may run as any user. The parent of all these directories admits only the gateway's
// user, which keeps the other users of the machine out.
package workload
