// Package listen opens a node's ports and limits what clients can use of them.
//
// All ports are opened before anything else starts, so a port conflict is reported immediately.
// The sockets in [Listeners] count their connections and read the PROXY headers of load balancers.
// An [HTTPPort] limits what HTTP requests can hold, and repairs slightly malformed requests.
package listen
