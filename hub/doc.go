// Package hub assembles and runs a node. It connects the log, the actors, the device listeners
// and the HTTP APIs.
//
// [Serve] first prepares an [Env] with the data directory (package datadir), the keys, the
// certificates and the ports (package listen), which reveals any problem with the machine or the
// configuration. It then calls [Run], which starts the log and the actors within the memory budget
// (package memory), and serves the ports.
//
// Two kinds of code plug into a node from above. A [Feature] adds routes and background work, as
// provisioning does. An [Extension] turns the node into an edge gateway.
//
// The actors implement most of the interfaces of package api directly, and adapters implement the
// rest. The larger adapters have their own packages, such as pipelineadmin and topicread. Commands
// and their flags are in cmd/gemello.
package hub
