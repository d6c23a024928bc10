// Package listen opens a node's ports and limits what clients can use of them.
//
// All ports are opened before anything else starts, so a port conflict is reported immediately.
// The sockets in [Listeners] count their connections and read the PROXY headers of load balancers.
// [GuardHTTP] ends slow HTTP requests, and [ServeLenient] repairs slightly malformed ones.
package listen
