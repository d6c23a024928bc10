// Package nodecall is the typed call between the nodes of a cluster. A node uses a call to get what only
// another node knows, such as its recent metrics, or to reach the leader of a job.
//
// A package declares a [Call] with the types of its request and its answer. The answering node gives the
// call's [Handler] to its [Router]. The asking node either asks all other nodes, and gets the names of the
// silent nodes along with the answers, or asks one node and uses [Repeat] to outlast a failover.
//
// Requests and answers are JSON without an envelope, so a router recognizes a call by the beginning of
// its request. Nodes of different releases call each other during an upgrade. A request must therefore
// keep its first member, which a test pins with package calltest. A node that lacks a call rejects the
// request, and counts as silent.
//
// Package actors carries the bytes.
package nodecall
