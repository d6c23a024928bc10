// Package sparkplug converts messages of Sparkplug B to JSON, with one event for each metric.
//
// [ParseTopic] reads the MQTT topic of a message, and [Events] reads its payload. A data message may
// leave out the names and data types of its metrics. They then come from the [Birth] of its edge node
// or device, which the caller keeps.
//
// All functions are pure. Their time and memory grow no faster than the payload and the JSON, whose
// size the caller limits.
package sparkplug
