// Package hub assembles and runs a node. It connects the log, the actors, the device listeners
// and the HTTP APIs, and manages the node's data directory.
//
// Main types and concepts:
//
//   - The data directory holds the hub's keys, the certificates, the state stores and, unless
//     the hub uses Kafka, the embedded log. One process at a time holds the lock on the
//     directory.
//   - The binder opens all ports before anything else starts, so a port conflict is reported
//     immediately.
//   - An [Env] holds the data directory, keys, certificates and listeners. [Serve] prepares the
//     Env, which reveals any problem with the machine or the configuration, and then calls
//     [Run].
//   - The node writes run.json after all listeners are ready. Commands read this file to find
//     the node.
//   - The memory guard holds back pipelines and new connections before the node exceeds its
//     memory budget.
//
// The actors implement most of the interfaces of package api directly, and this package has
// adapters for the rest. Commands and their flags are in cmd/gemello.
package hub
