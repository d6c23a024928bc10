// Package pipelines runs the modules of type pipeline: SQL queries on an edge gateway.
//
// A module is a pipeline of the gateway's own node. The names after FROM stand for the topics of the
// module's inputs, and each name after INTO for an output topic. A publisher copies the rows of the
// output topics into the device log as messages of the module, where the gateway's routes take them.
//
// Guarantees:
//
//   - Each row becomes exactly one message, also across crashes.
//   - Open windows survive a restart of the module or the gateway, and a changed query takes over
//     from the old query without a gap.
//   - A file from the hub is used only if its SHA-256 is right. Files are cached, so a module starts
//     without the hub.
//
// docs/internals/formats/edge-pipelines.md describes what the package stores.
package pipelines
