// Package edgesim is `gemello verify --edge`, the fault test of an edge gateway.
//
// [Run] starts a hub, a gateway and a link between them, as real processes and sockets. The gateway's
// children send numbered messages all the time, and never send a message twice. Each round injects one
// failure. At the end, every acknowledged message must be in the hub's events once and in order, with
// the time at which the gateway accepted it, and a pipeline must have counted it in that time's window.
//
// The package never uses an existing hub.
package edgesim
