// Package pipelines implements the pipelines core: the deterministic state machine that runs
// all queries over one partition of a source. Its state depends only on the partition's records
// and on the journal.
//
// Main types and concepts:
//
//   - A [Definition] is a query and its settings, as applied by a user. A plan is a set of
//     definitions that takes effect at a position that the journal records.
//   - A segment is the part of a query's tree between two shuffles, and a pipeline runs one
//     segment. Its timeline assigns an event time to each record and tracks the watermark.
//   - A node runs one query of the tree. Its stage holds the open windows, or the rows that a join
//     or an analytic function still needs.
//   - A format says how some of the pipelines decode payloads: as JSON, CSV or CBOR.
//   - The arrival clock tracks when records arrived. If producers set the timestamps, a guard
//     prevents timestamps in the future from advancing this clock.
//   - A rewind point is the position from which a pipeline can be rebuilt if its saved state is
//     lost.
//   - A lane holds a pipeline that is behind the others, because it was started in the past, was
//     suspended or was edited. A [Duty] says which rows each run of an edited pipeline writes.
//   - An [ActorTable] has the state of an actor that a user has written. It is the only state that does not
//     follow from the records and the journal: see package sql/actor.
//   - In a chain, a pipeline follows the progress of the pipeline whose rows it reads: see [Guidance].
//   - With the setting repair, late readings and corrected rows are marked instead of counted: see repairs.go.
//   - A pipeline adopts the state of an earlier release when it first recovers: see adoption.go.
//
// Package partition documents the guarantees of the core.
package pipelines
