// Package leader runs the repairs of all pipelines on one node, and lets every node ask for them.
//
// Each node has a [Service], whose methods pass their calls to the node that runs [Service.Lead]. The
// comment on the type term describes that node's work.
//
// Guarantees:
//
//   - A mark or an acknowledged request stays in the log until its rows, or the doubt about them, are committed.
//   - No transaction is open while a piece is computed, so readers of live rows do not wait for a repair.
//   - Until a pipeline, a request or a restore needs the topic of repairs, the package does not use the log.
package leader
