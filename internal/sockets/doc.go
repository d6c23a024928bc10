// Package sockets lets a node and the commands run on another network than the machine's, such as
// the network in memory of a simulation.
//
// Code that listens or dials takes a [Network] in its options, and passes it to the functions here.
// A nil Network is the machine's. The functions then call the standard library directly, so they
// add nothing to a connection.
//
// A Network does not replace the resolver. It receives host names unresolved, but the members of a
// cluster and a webhook behind a proxy still look names up on the machine.
package sockets
