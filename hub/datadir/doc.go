// Package datadir manages a node's data directory, which holds the hub's keys, the certificates,
// the state stores and, unless the hub uses Kafka, the embedded log.
//
// One process at a time holds the lock on a [Dir]. The node writes a [RunInfo] to run.json after all
// of its listeners are ready, and commands read that file to find the node.
package datadir
