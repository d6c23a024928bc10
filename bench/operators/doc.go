// Package operators measures the stream processor's operators on a real node.
//
// [Compare] has devices send telemetry once, and then replays the device log through one query for
// each operator. Every query writes one row per device and minute, so the queries differ in their
// operator and not in their output. The CPU time is that of the whole node, with its embedded log.
//
// [LargeJoin] runs a join whose state is larger than the node's memory.
package operators
