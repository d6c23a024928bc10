// Package memnet is TCP and UDP in memory, for hubs that run in virtual time.
//
// The clock of a testing/synctest bubble advances only while every goroutine waits for something
// inside the bubble, and a real socket is outside. A [Host] is one process on a [Network], and has
// the methods of sockets.Network. The network has no delay and unlimited buffers. It can kill a
// host, and cut the link between two addresses.
//
// An address is an IP address with a port. There are no host names, and nothing reaches the machine's
// network.
package memnet
