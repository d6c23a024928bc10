// Package delivery manages the sinks of a hub and runs their workers on one node. A sink
// delivers a topic to a database, to files, to Kafka, to a webhook, to MQTT subscribers or to devices.
// An alarm sink delivers the alarms of the rules that name it, by e-mail or to a webhook (alarms.go).
//
// Package [sinkapi] has the routes of the admin API, and package [archive] gives file sinks their
// directories. kinds.go builds a sink from its definition, and [Feature] connects the [Manager] to a
// node. Sinks also run on an edge gateway.
//
// These parts lie outside this folder:
//
//   - [github.com/gemello/gemello/sinks] has the worker, and one package for each kind of sink.
//   - [github.com/gemello/gemello/sinks/definition] has the options of a sink.
//   - [github.com/gemello/gemello/device] describes the actions of a sink on devices (action.go).
//   - [github.com/gemello/gemello/actors/partition/devices] applies those actions (actions.go).
//
// # Workers
//
// The definitions are in the settings topic, so every node runs a worker for every sink. A worker
// delivers partition p of its topic while its node owns partition p mod P of the device log. The
// partitions of a sink therefore move with those of the devices, and need no election of their own.
//
// Guarantees:
//
//   - A destination that is down or hangs affects only its own sink. Starting, stopping and changing
//     a sink never wait for another sink, and the node's readiness does not depend on any sink.
//   - A sink keeps its ID, and with the ID its position, until the sink is deleted or restarted, or
//     gets another topic or kind.
//   - Secrets are stored sealed, and leave this package only through Options.Build, and in
//     resource.Resource.Secrets, which no response contains.
//   - A loss of records to retention is stored with the sink, and is reported until an admin
//     acknowledges the loss.
package delivery
