// Package budget limits what reads of the past take from a node, so that they delay neither devices
// nor pipelines by much.
//
// A SQL query asks the [Budget] for a [Grant], which gives the query a place among the running
// queries, memory and scratch disk. A read of one device's history takes a place in a pool of its
// own. Both call Pace between batches of rows, which leaves the CPU to other work. A repair may use the
// reserved place of the queries, but gives that place up to an admin; see [Budget.QueueRepair].
package budget
