// Package stage defines what the stream operators of a pipeline have in common.
//
// A compiled query is a tree. Its leaves read records, and each inner node reads the rows of the
// nodes below it. A node that keeps state runs as a [Stage]: a window, a join, or the analytic
// functions of a SELECT. The pipelines core connects the stages, moves rows to the partition that
// owns their key, and decides when state is saved. A stage knows nothing about those things.
//
// Every operator is advanced, saved, restored, measured and released through [Stage]. A stage may
// also implement optional interfaces, and the core asks for these instead of the operator's type:
//
//   - An [Explainer] tells "gemello pipeline why" what a key is waiting for. The stages of the
//     packages join, analytic, pattern and keyed are explainers.
//   - A [Direct] stage takes records and partial results, a [Scheduled] stage lists its windows, and
//     a [Rester] frees idle buffers. Only the stage of package hopping needs these three.
//
// To add an operator:
//
//  1. Describe it with a type that implements sql.Operator, and lower its syntax to that type.
//  2. Implement [Stage] and [Explainer] in a new package. Package rowstore keeps rows and keyed
//     state within the memory budget.
//  3. Add one case to NewStage in package sql/execution.
package stage
