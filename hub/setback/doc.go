// Package setback makes a node recover when the log has lost its newest records, and tells the operator.
//
// A log is set back by a power loss, an unclean leader election or a restored copy. Its topics keep their
// IDs, and new records get the offsets of lost records. A position outside the log is then wrong:
//
//   - Sinks, the history, alarm rules and a gateway's forwarder store a trail with each position, and check
//     the trail themselves; see [eventlog.Log.Retrace].
//   - All other positions are in a node's memory or its state stores: those of the settings, the cores,
//     the MQTT broker and live queries. A [Watch] keeps trails on their behalf. If the log has lost
//     a record of those trails, the node starts again without its stores. Moving each reader back would
//     not do, because the reader's state has the effects of the lost records.
//
// Every finding reaches [Watch.Report], and from there a setting that all nodes show in their status.
// docs/internals/formats/setbacks.md describes the formats.
package setback
