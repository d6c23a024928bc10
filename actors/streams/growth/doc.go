// Package growth plans how pipelines keep their state when their source gains partitions.
//
// The state is then in the wrong place for two reasons. A plan for one partition has no shuffle, so
// its operators must move to the shuffle topic. And producers send a key to another partition than
// before, so a query by the partition key would see two halves of that key.
//
// # Steps
//
//  1. Before a node starts the cores of a source, it compares the number of partitions with that in
//     the checkpoint of partition 0. So it also notices growth that happened while the hub was down.
//  2. It edits each affected pipeline without changing the query (see package handover). The old run keeps
//     its plan, and thereby its state. The new run recomputes the later rows from the log.
//  3. The new run regroups: it shuffles even the rows that are grouped by the partition key.
//  4. When no row depends on records from before the move of the keys any more, a second edit returns
//     to the cheaper plan.
//
// Tumbling windows need no edit in step 2: see in_place.go. If other operators have outlived their
// input, the old run goes on with its state (see expired_input.go in package handover), and the status says
// that moved keys are split. For the watermarks of the new partitions, see watermarks.go.
//
// A run that starts after a growth regroups from its start, if the source's oldest records show that
// growth: see earlier.go. An apply looks at those records, and step 1 does for a pipeline without a checkpoint.
//
// A [Planner] makes steps 2 and 3, and package handover makes step 4. Package streams makes step 1 in
// growth.go, and its growth_unmerged.go covers the queries that have no plan for several partitions.
//
// # Invariants
//
//   - No core runs with the new number of partitions before step 2 is in its plan. It would not find
//     the IDs of its checkpoint among its queries, and would drop their state.
//   - No core commits with the old number once the log has the new number. It would close windows without
//     the records that producers have already sent to the new partitions.
//
// Why not move the state: each operator would need a way to split its state by key, and no
// transaction covers two cores.
package growth
