// Package sharing finds out whether all nodes of a cluster store their files in the same directory.
//
// A load balancer can send the three requests of an upload to three different nodes. If those nodes
// do not share a directory, the file is stored on one node and missing on the others. A [Watch]
// detects such a cluster, so that the node can reject the upload and say why.
//
// The package does not talk to other nodes itself. The hub supplies the list of nodes and carries
// the reports between them.
package sharing
